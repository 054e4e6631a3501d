// A Lua state with its memory, its stack and its limits. It runs one script at a time, and each finds it new.
//
// A script that reaches a limit is never resumed, and Lua's errors are longjmps. So code that Lua calls must
// not hold an object with a destructor across a call of Lua's API or of charge(). It uses the buffers here.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <lua5.1/lua.hpp>

#include "core/rng.h"
#include "redis/model/reply.h"
#include "redis/model/script_engine.h"
#include "redis/script/arena.h"
#include "redis/script/fiber.h"

namespace quorate::script {

using models::redis::ScriptInput;
using State = models::redis::ScriptRun::State;

// A step is an instruction of Lua, or about as much work in a library. All replicas must count alike, so
// every cost in this folder is part of the log's format.
inline constexpr std::uint64_t steps_of_a_script = 100'000'000;
inline constexpr std::uint64_t steps_of_a_unit = 50;  // of models::Pace
inline constexpr std::uint64_t bytes_of_a_step = 16;

class Machine {
 public:
  Machine();
  [[nodiscard]] static Machine& of(lua_State* lua);

  // `bytecode`: what an earlier run of the same source has compiled, or null.
  void start(const ScriptInput& its_input, std::shared_ptr<const std::string> its_bytecode);
  [[nodiscard]] State go_on(models::Pace& pace);
  void clean();  // after a script, also an unfinished one

  // For the libraries.
  void charge(std::uint64_t steps);
  void charge_bytes(std::size_t bytes) { charge(1 + bytes / bytes_of_a_step); }
  void append(std::string_view bytes);  // to `buffer`, within its limit
  void call_command();                  // `command` is executed, and then `answer` has its reply
  [[noreturn]] void stop(std::string_view limit);

  ScriptInput input;
  std::shared_ptr<const std::string> bytecode;
  std::vector<std::string_view> command;
  std::string answer;
  std::uint64_t answer_units = 0;
  std::string buffer;
  models::redis::Reply reply;
  bool resp3 = false;  // as redis.setresp() has chosen
  Rng rng{0};

 private:
  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t new_size);
  static void count_instructions(lua_State* lua, lua_Debug* where);
  static int run_protected(lua_State* lua);
  static int describe_error(lua_State* lua);
  [[noreturn]] void run();
  void compile();
  void pause_if_slow();
  void suspend(State state);
  [[noreturn]] void finish(State state);

  enum class Phase : std::uint8_t { idle, compiling, running };

  Arena arena_;
  Fiber fiber_;
  lua_State* lua_ = nullptr;
  Phase phase_ = Phase::idle;
  State state_ = State::paused;
  std::uint64_t steps_ = 0;
  std::uint64_t paced_steps_ = 0;  // that the pace has been told of
  models::Pace* pace_ = nullptr;
  std::chrono::steady_clock::time_point resumed_at_;
  std::string_view unread_source_;
};

[[nodiscard]] std::string_view string_at(lua_State* lua, int index);  // as luaL_checklstring
void push_string(lua_State* lua, std::string_view text);
// What x86 makes of a number that does not fit, on every processor.
[[nodiscard]] std::int64_t truncated(double number);

// The libraries. Each leaves its tables and functions among the globals.
void open_sandbox(lua_State* lua);  // those of Lua itself, without what is unsafe, and metered
void open_patterns(lua_State* lua);
void open_redis(lua_State* lua);
void open_json(lua_State* lua);
void open_msgpack(lua_State* lua);
void open_binary(lua_State* lua);  // bit and struct
void close_globals(lua_State* lua);

// Writes the value on top of the stack as the reply for the client, and pops it.
void reply_with_value(lua_State* lua, int depth = 0);

}  // namespace quorate::script
