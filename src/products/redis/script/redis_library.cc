// The table `redis`, and the conversions between replies and Lua's values.
#include <algorithm>
#include <utility>

#include "redis/model/sorted_set.h"
#include "redis/script/lua_engine.h"
#include "redis/script/machine.h"

namespace quorate::script {
namespace {

constexpr int deepest_reply = 200;

// Replaces the value on top of the stack with a table that has it in this field.
void put_into_table(lua_State* lua, const char* field) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, field);
}

void push_error(lua_State* lua, std::string_view text) {
  push_string(lua, text);
  put_into_table(lua, "err");
}

// Takes one reply off `rest`, which the model has written.
void push_reply(lua_State* lua, std::string_view& rest) {
  luaL_checkstack(lua, 4, "the reply is nested too deeply");
  Machine::of(lua).charge(4);
  const char type = rest.front();
  const std::string_view line = rest.substr(1, rest.find("\r\n") - 1);
  rest.remove_prefix(line.size() + 3);
  const std::int64_t number = models::redis::integer_of(line).value_or(0);
  if (type == '+' || type == '-') {
    push_string(lua, line);
    put_into_table(lua, type == '+' ? "ok" : "err");
  } else if (type == ':') {
    lua_pushnumber(lua, static_cast<double>(number));
  } else if (type == ',') {
    lua_pushnumber(lua, models::redis::double_of(line).value_or(0));
    put_into_table(lua, "double");
  } else if (type == '_' || number < 0) {
    type == '_' ? lua_pushnil(lua) : lua_pushboolean(lua, 0);
  } else if (type == '$') {
    push_string(lua, rest.substr(0, static_cast<std::size_t>(number)));
    rest.remove_prefix(static_cast<std::size_t>(number) + 2);
  } else {
    lua_createtable(lua, type == '*' ? static_cast<int>(number) : 0, 0);
    for (int i = 1; i <= number; ++i) {
      type == '*' ? lua_pushinteger(lua, i) : push_reply(lua, rest);
      type == '~' ? lua_pushboolean(lua, 1) : push_reply(lua, rest);
      lua_rawset(lua, -3);
    }
    if (type != '*') put_into_table(lua, type == '%' ? "map" : "set");
  }
}

// Leaves the reply on the stack. False: it is an error.
bool execute_arguments(lua_State* lua) {
  Machine& machine = Machine::of(lua);
  const int count = lua_gettop(lua);
  if (count == 0)
    return push_error(lua, "ERR Please specify at least one argument for this redis lib call"), false;
  machine.command.clear();
  std::size_t bytes = 0;
  for (int i = 1; i <= count; ++i) {
    if (lua_isstring(lua, i) == 0)
      return push_error(lua, "ERR Lua redis lib command arguments must be strings or integers"), false;
    if (lua_type(lua, i) == LUA_TNUMBER) {  // Lua itself would keep only 14 digits
      machine.buffer = models::redis::text_of_double(lua_tonumber(lua, i));
      push_string(lua, machine.buffer);
      lua_replace(lua, i);
    }
    const std::string_view word = string_at(lua, i);
    machine.command.push_back(word);
    bytes += word.size();
  }
  if (bytes > models::redis::longest_reply / 2)
    return push_error(lua, "ERR a command may have at most 32 MiB"), false;
  machine.charge_bytes(bytes);
  machine.call_command();
  std::string_view rest = machine.answer;
  push_reply(lua, rest);
  return !machine.answer.starts_with('-');
}

int call_or_throw(lua_State* lua) { return execute_arguments(lua) ? 1 : lua_error(lua); }
int call_or_return(lua_State* lua) { return execute_arguments(lua), 1; }

int throw_error(lua_State* lua, std::string_view text) {
  push_error(lua, text);
  return lua_error(lua);
}

int hash_argument(lua_State* lua) {
  if (lua_gettop(lua) != 1) return throw_error(lua, "ERR wrong number of arguments");
  Machine& machine = Machine::of(lua);
  const std::string_view text = lua_isstring(lua, 1) != 0 ? string_at(lua, 1) : "";
  machine.charge(steps_of_a_unit + text.size() / 4);
  machine.buffer = sha1_hex(text);
  push_string(lua, machine.buffer);
  return 1;
}

template <bool IsError>
int make_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    push_error(lua, "ERR wrong number or type of arguments");
    return 1;
  }
  if (IsError) {  // its first word is the code, unless it is the only one
    std::string_view text = string_at(lua, 1);
    if (text.starts_with('-')) text.remove_prefix(1);
    lua_pushstring(lua, text.contains(' ') ? "" : "ERR ");
    push_string(lua, text);
    lua_concat(lua, 2);
  }
  put_into_table(lua, IsError ? "err" : "ok");
  return 1;
}

int choose_protocol(lua_State* lua) {
  if (lua_gettop(lua) != 1) return throw_error(lua, "ERR redis.setresp() requires one argument.");
  const double version = lua_tonumber(lua, 1);
  if (version != 2 && version != 3) return throw_error(lua, "ERR RESP version must be 2 or 3.");
  Machine::of(lua).resp3 = version == 3;
  return 0;
}

// Every replica runs the script, and again after a restart. So it has no log of its own.
int discard_log_line(lua_State* lua) {
  return lua_gettop(lua) < 2 ? throw_error(lua, "ERR redis.log() requires two arguments or more.") : 0;
}

constexpr int replicate_all = 3;

int choose_replication(lua_State* lua) {
  if (lua_tonumber(lua, 1) == replicate_all) return 0;
  return throw_error(lua, "ERR every write is replicated, so only redis.REPL_ALL can be chosen");
}

int answer_true(lua_State* lua) { return lua_pushboolean(lua, 1), 1; }

// Pushes a field of the table on top of the stack, if it has that type.
bool push_field(lua_State* lua, const char* name, int type) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type) return true;
  lua_pop(lua, 1);
  return false;
}

void reply_with_pairs(lua_State* lua, bool values, int depth) {
  std::size_t count = 0;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) ++count;
  models::redis::Reply& reply = Machine::of(lua).reply;
  values ? reply.map(count) : reply.set(count);
  // The collector may empty a weak table meanwhile.
  for (lua_pushnil(lua); count != 0 && lua_next(lua, -2) != 0; --count) {
    lua_pushvalue(lua, -2);
    reply_with_value(lua, depth + 1);
    values ? reply_with_value(lua, depth + 1) : lua_pop(lua, 1);
  }
  if (count == 0) lua_pop(lua, 1);
  for (count *= values ? 2 : 1; count != 0; --count) reply.null();
}

// Writes a table that stands for something else than an array, and leaves the field that says so on the
// stack.
bool reply_with_tagged_table(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  models::redis::Reply& reply = machine.reply;
  const auto one_line = [&](char type) {
    const std::size_t begins = reply.text.size();
    reply.error(lua_tostring(lua, -1));
    reply.text[begins] = type;
  };
  if (push_field(lua, "err", LUA_TSTRING)) return one_line('-'), true;
  if (push_field(lua, "ok", LUA_TSTRING)) return one_line('+'), true;
  if (push_field(lua, "double", LUA_TNUMBER))
    return reply.number(models::redis::text_of_double(lua_tonumber(lua, -1))), true;
  if (push_field(lua, "big_number", LUA_TSTRING))
    return reply.resp3 ? one_line('(') : reply.bulk(string_at(lua, -1)), true;
  if (push_field(lua, "verbatim_string", LUA_TTABLE)) {
    if (push_field(lua, "string", LUA_TSTRING))
      return reply.verbatim(string_at(lua, -1)), lua_pop(lua, 1), true;
    lua_pop(lua, 1);
  }
  if (push_field(lua, "map", LUA_TTABLE)) return reply_with_pairs(lua, true, depth), true;
  if (push_field(lua, "set", LUA_TTABLE)) return reply_with_pairs(lua, false, depth), true;
  return false;
}

void reply_with_array(lua_State* lua, int depth) {
  int count = 0;
  for (lua_rawgeti(lua, -1, 1); !lua_isnil(lua, -1); lua_rawgeti(lua, -1, count + 1))
    lua_pop(lua, 1), ++count;
  lua_pop(lua, 1);
  Machine::of(lua).reply.array(static_cast<std::size_t>(count));
  for (int i = 1; i <= count; ++i) {
    lua_rawgeti(lua, -1, i);
    reply_with_value(lua, depth + 1);
  }
}

}  // namespace

void reply_with_value(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  models::redis::Reply& reply = machine.reply;
  machine.charge(8);
  if (depth > deepest_reply) machine.stop("gives a reply that is nested too deeply");
  if (reply.text.size() > models::redis::longest_reply) machine.stop("gives a reply of more than 64 MiB");
  luaL_checkstack(lua, 8, "the reply is nested too deeply");
  const int type = lua_type(lua, -1);
  const bool truth = lua_toboolean(lua, -1) != 0;
  if (type == LUA_TSTRING) {
    reply.bulk(string_at(lua, -1));
  } else if (type == LUA_TNUMBER) {
    reply.integer(truncated(lua_tonumber(lua, -1)));
  } else if (type == LUA_TBOOLEAN && machine.resp3 && reply.resp3) {
    reply.text += truth ? "#t\r\n" : "#f\r\n";
  } else if (type == LUA_TBOOLEAN && (truth || machine.resp3)) {
    reply.integer(truth ? 1 : 0);
  } else if (type == LUA_TTABLE) {
    reply_with_tagged_table(lua, depth) ? lua_pop(lua, 1) : reply_with_array(lua, depth);
  } else {
    reply.null();
  }
  lua_pop(lua, 1);
}

void open_redis(lua_State* lua) {
  constexpr luaL_Reg functions[] = {{"call", call_or_throw},
                                    {"error_reply", make_reply<true>},
                                    {"log", discard_log_line},
                                    {"pcall", call_or_return},
                                    {"replicate_commands", answer_true},
                                    {"set_repl", choose_replication},
                                    {"setresp", choose_protocol},
                                    {"sha1hex", hash_argument},
                                    {"status_reply", make_reply<false>},
                                    {nullptr, nullptr}};
  luaL_register(lua, "redis", functions);
  constexpr std::pair<const char*, int> constants[] = {{"LOG_DEBUG", 0},
                                                       {"LOG_VERBOSE", 1},
                                                       {"LOG_NOTICE", 2},
                                                       {"LOG_WARNING", 3},
                                                       {"REPL_NONE", 0},
                                                       {"REPL_AOF", 1},
                                                       {"REPL_SLAVE", 2},
                                                       {"REPL_REPLICA", 2},
                                                       {"REPL_ALL", replicate_all},
                                                       {"REDIS_VERSION_NUM", 0x070000}};
  for (const auto& [name, value] : constants) {
    lua_pushinteger(lua, value);
    lua_setfield(lua, -2, name);
  }
  lua_pushliteral(lua, "7.0.0");
  lua_setfield(lua, -2, "REDIS_VERSION");
}

}  // namespace quorate::script
