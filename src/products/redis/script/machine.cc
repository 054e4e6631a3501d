#include "redis/script/machine.h"

#include <cstdlib>
#include <utility>

#include "redis/model/batch.h"

namespace quorate::script {
namespace {

constexpr int instructions_between_hooks = 100;
constexpr std::size_t source_bytes_at_once = 256;
constexpr std::size_t kept_buffer_bytes = 64U << 10U;
constexpr auto longest_stretch = std::chrono::milliseconds(5);
constexpr const char* chunk_name = "@user_script";

void set_array(lua_State* lua, const char* name, models::redis::Words words) {
  lua_pushstring(lua, name);
  lua_createtable(lua, static_cast<int>(words.size()), 0);
  int index = 0;
  for (const std::string_view word : words) {
    push_string(lua, word);
    lua_rawseti(lua, -2, ++index);
  }
  lua_rawset(lua, LUA_GLOBALSINDEX);
}

}  // namespace

std::string_view string_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

void push_string(lua_State* lua, std::string_view text) {
  Machine::of(lua).charge_bytes(text.size());
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

std::int64_t truncated(double number) {
  return number >= -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

Machine::Machine() {
  lua_ = lua_newstate(&Machine::allocate, this);
  for (const auto open :
       {open_sandbox, open_patterns, open_redis, open_json, open_msgpack, open_binary, close_globals}) {
    open(lua_);
    lua_settop(lua_, 0);
  }
  lua_gc(lua_, LUA_GCCOLLECT, 0);
  lua_sethook(lua_, &Machine::count_instructions, LUA_MASKCOUNT, instructions_between_hooks);
  arena_.remember();
}

Machine& Machine::of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<Machine*>(self);
}

void* Machine::allocate(void* self, void* block, std::size_t old_size, std::size_t new_size) {
  auto& machine = *static_cast<Machine*>(self);
  void* resized = machine.arena_.resize(block, old_size, new_size);
  if (resized == nullptr && new_size != 0) machine.stop("needs more than 256 MiB of memory");
  if (new_size > old_size) machine.charge_bytes(new_size);
  return resized;
}

void Machine::count_instructions(lua_State* lua, lua_Debug* /*where*/) {
  Machine& machine = of(lua);
  machine.pause_if_slow();
  machine.charge(instructions_between_hooks);
}

// One instruction can take long, such as a comparison of two huge strings. The clock only decides where the
// pauses are, and no result depends on that.
void Machine::pause_if_slow() {
  if (std::chrono::steady_clock::now() - resumed_at_ > longest_stretch) pace_->spend(pace_->left());
  if (pace_->spent()) suspend(State::paused);
}

void Machine::charge(std::uint64_t steps) {
  if (phase_ != Phase::running) return;
  if (steps > steps_of_a_script - steps_) stop("takes more than 100 million steps");
  steps_ += steps;
  const std::uint64_t units = (steps_ - paced_steps_) / steps_of_a_unit;
  if (units == 0) return;
  paced_steps_ += units * steps_of_a_unit;
  pace_->spend(units);
  if (pace_->spent()) suspend(State::paused);
}

void Machine::append(std::string_view bytes) {
  charge_bytes(bytes.size());
  if (buffer.size() + bytes.size() > models::redis::longest_reply) stop("encodes more than 64 MiB at once");
  buffer += bytes;
}

void Machine::call_command() {
  suspend(State::calling);
  charge((models::Pace::of_a_command + answer_units) * steps_of_a_unit);
}

void Machine::stop(std::string_view limit) {
  reply.text.clear();
  reply.error("ERR the script " + std::string(limit) + " and was stopped. It has changed nothing");
  finish(phase_ == Phase::compiling ? State::not_compiled : State::stopped);
}

void Machine::suspend(State state) {
  state_ = state;
  fiber_.suspend();
}

void Machine::finish(State state) {
  suspend(state);
  std::abort();  // nobody resumes a script that has ended
}

void Machine::start(const ScriptInput& its_input, std::shared_ptr<const std::string> its_bytecode) {
  input = its_input;
  bytecode = std::move(its_bytecode);
  reply.resp3 = input.resp3;
  resp3 = false;
  rng = Rng(input.seed);
  steps_ = paced_steps_ = 0;
  fiber_.prepare([](void* self) { static_cast<Machine*>(self)->run(); }, this);
}

State Machine::go_on(models::Pace& pace) {
  pace_ = &pace;
  resumed_at_ = std::chrono::steady_clock::now();
  fiber_.resume();
  return state_;
}

void Machine::clean() {
  phase_ = Phase::idle;
  arena_.restore();
  bytecode.reset();
  for (std::string* each : {&answer, &buffer, &reply.text}) {
    each->clear();
    if (each->capacity() > kept_buffer_bytes) each->shrink_to_fit();
  }
}

// A script always runs from bytecode in a new state, so a replica that has compiled it earlier gets the same
// addresses and counts the same steps as one that has not.
void Machine::run() {
  if (!bytecode) compile();
  if (input.compiles_only) finish(State::ended);
  phase_ = Phase::running;
  if (lua_cpcall(lua_, &Machine::run_protected, nullptr) != 0)
    stop("gives a reply that can not be converted");
  finish(State::ended);
}

void Machine::compile() {
  phase_ = Phase::compiling;
  unread_source_ = input.source;
  const auto read = [](lua_State* lua, void* /*data*/, std::size_t* size) {
    Machine& machine = of(lua);
    machine.pace_->spend(models::Pace::of_a_command);
    machine.pause_if_slow();
    const std::string_view piece = machine.unread_source_.substr(0, source_bytes_at_once);
    machine.unread_source_.remove_prefix(*size = piece.size());
    return piece.begin();
  };
  const auto write = [](lua_State* lua, const void* bytes, std::size_t size, void* /*data*/) {
    of(lua).buffer.append(static_cast<const char*>(bytes), size);
    return 0;
  };
  // Lua does not check bytecode, and its parser does not protect the chunk's name from the collector.
  lua_gc(lua_, LUA_GCSTOP, 0);
  const bool is_bytecode = input.source.starts_with(LUA_SIGNATURE[0]);
  if (is_bytecode || lua_load(lua_, read, nullptr, chunk_name) != 0) {
    reply.error(std::string("ERR Error compiling script (new function): ") +
                (is_bytecode ? "user_script:1: unexpected symbol near 'char(27)'" : lua_tostring(lua_, -1)));
    finish(State::not_compiled);
  }
  lua_dump(lua_, write, nullptr);
  bytecode = std::make_shared<const std::string>(std::exchange(buffer, {}));
  arena_.restore();
}

int Machine::run_protected(lua_State* lua) {
  Machine& machine = of(lua);
  set_array(lua, "KEYS", machine.input.keys);
  set_array(lua, "ARGV", machine.input.arguments);
  lua_pushcfunction(lua, &Machine::describe_error);
  if (luaL_loadbuffer(lua, machine.bytecode->data(), machine.bytecode->size(), chunk_name) != 0)
    lua_error(lua);
  const int outcome = lua_pcall(lua, 0, 1, -2);
  if (outcome == 0) {
    reply_with_value(lua);
  } else {
    machine.reply.error(outcome == LUA_ERRRUN ? string_at(lua, -1) : "ERR error in error handling");
  }
  return 0;
}

// Turns what was thrown into the text of the error reply, while the stack still shows where that happened.
int Machine::describe_error(lua_State* lua) {
  if (lua_istable(lua, 1)) {
    lua_pushliteral(lua, "");
    lua_pushliteral(lua, "err");
    lua_rawget(lua, 1);
    if (lua_isstring(lua, -1) == 0) lua_pop(lua, 1), lua_pushliteral(lua, "ERR unknown error");
  } else {
    lua_pushliteral(lua, "ERR ");
    const char* other =
        lua_isboolean(lua, 1) ? (lua_toboolean(lua, 1) != 0 ? "true" : "false") : luaL_typename(lua, 1);
    lua_isstring(lua, 1) != 0 ? lua_pushvalue(lua, 1) : lua_pushstring(lua, other);
  }
  lua_Debug where{};
  for (int level = 1; level <= 2 && lua_getstack(lua, level, &where) != 0; ++level) {
    lua_getinfo(lua, "Sl", &where);
    if (where.currentline >= 0) break;
  }
  lua_pushliteral(lua, " script: ");
  push_string(lua, of(lua).input.sha1);
  lua_pushfstring(lua, ", on %s:%d.", where.source, where.currentline);
  lua_concat(lua, 5);
  return 1;
}

}  // namespace quorate::script
