// Lua's own libraries, reduced to what is safe and equal at all replicas. A function whose work is not
// bounded by the memory that it takes is wrapped in one that charges for it.
#include <algorithm>
#include <bit>
#include <cmath>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

// Replaces a function of the table on top of the stack. The new one has the old one as its upvalue.
void wrap(lua_State* lua, const char* name, lua_CFunction wrapper) {
  lua_getfield(lua, -1, name);
  lua_pushcclosure(lua, wrapper, 1);
  lua_setfield(lua, -2, name);
}

int call_wrapped(lua_State* lua) { return lua_tocfunction(lua, lua_upvalueindex(1))(lua); }

std::uint64_t length_of_table(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  return lua_objlen(lua, 1);
}

// Lua computes with these as with an int, where they could overflow.
std::int64_t small_index(lua_State* lua, int at, std::int64_t usual) {
  const double index = luaL_optnumber(lua, at, static_cast<double>(usual));
  luaL_argcheck(lua, std::abs(index) < 0x1p30, at, "index out of range");
  return truncated(index);
}

int charged_by_results(lua_State* lua) {
  const int results = call_wrapped(lua);
  const bool is_string = results != 0 && lua_type(lua, -1) == LUA_TSTRING;
  Machine::of(lua).charge(static_cast<std::uint64_t>(results) + (is_string ? lua_objlen(lua, -1) / 4 : 0));
  return results;
}

int charged_by_argument(lua_State* lua) {
  Machine::of(lua).charge(lua_type(lua, 1) == LUA_TSTRING ? lua_objlen(lua, 1) : 0);
  return call_wrapped(lua);
}

int charged_by_length(lua_State* lua) {
  Machine::of(lua).charge(length_of_table(lua));
  return charged_by_results(lua);
}

int charged_by_entries(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) Machine::of(lua).charge(4);
  return call_wrapped(lua);
}

int checked_unpack(lua_State* lua) {
  small_index(lua, 2, 1);
  small_index(lua, 3, static_cast<std::int64_t>(length_of_table(lua)));
  return charged_by_results(lua);
}

int checked_concat(lua_State* lua) {
  const auto length = static_cast<std::int64_t>(length_of_table(lua));
  const std::int64_t count = std::min(small_index(lua, 4, length) - small_index(lua, 3, 1), length + 1000);
  Machine::of(lua).charge(4 * static_cast<std::uint64_t>(std::max<std::int64_t>(count, 0)));
  return charged_by_results(lua);
}

// table.insert and table.remove move the elements after the position.
template <int ArgumentsWithPosition>
int charged_by_shift(lua_State* lua) {
  const auto length = static_cast<std::int64_t>(length_of_table(lua));
  const std::int64_t moved =
      lua_gettop(lua) >= ArgumentsWithPosition ? length - small_index(lua, 2, length) : 0;
  Machine::of(lua).charge(static_cast<std::uint64_t>(std::max<std::int64_t>(moved, 0)));
  return call_wrapped(lua);
}

// Each comparison is charged, because some inputs make the sort quadratic.
int charged_sort(lua_State* lua) {
  const auto compare = [](lua_State* inner) {
    Machine::of(inner).charge(8);
    if (lua_isnil(inner, lua_upvalueindex(1))) {
      Machine::of(inner).charge_bytes(lua_type(inner, 1) == LUA_TSTRING ? lua_objlen(inner, 1) : 0);
      lua_pushboolean(inner, lua_lessthan(inner, 1, 2));
      return 1;
    }
    lua_pushvalue(inner, lua_upvalueindex(1));
    lua_insert(inner, 1);
    lua_call(inner, 2, 1);
    return 1;
  };
  lua_settop(lua, 2);
  if (!lua_isnil(lua, 2)) luaL_checktype(lua, 2, LUA_TFUNCTION);
  lua_pushcclosure(lua, compare, 1);
  return call_wrapped(lua);
}

int charged_rep(lua_State* lua) {
  const auto count = static_cast<std::uint64_t>(std::max<std::int64_t>(small_index(lua, 2, 0), 0));
  Machine::of(lua).charge(count * (1 + string_at(lua, 1).size() / bytes_of_a_step) / 2);
  return call_wrapped(lua);
}

// Only the lower 32 bits of an address are equal at all replicas.
int tostring_without_address(lua_State* lua) {
  luaL_checkany(lua, 1);
  if (luaL_callmeta(lua, 1, "__tostring") != 0) return 1;
  const auto address = reinterpret_cast<std::uintptr_t>(lua_topointer(lua, 1));
  if (address == 0) return call_wrapped(lua);
  lua_pushfstring(lua, "%s: %d", luaL_typename(lua, 1), static_cast<int>(address % Arena::capacity));
  return 1;
}

// A script may not tune the collector: that could make each allocation cost a whole cycle.
int charged_collectgarbage(lua_State* lua) {
  const std::string_view option = luaL_optstring(lua, 1, "collect");
  if (option == "count") return call_wrapped(lua);
  if (option == "collect" || option == "step") {
    Machine::of(lua).charge_bytes(static_cast<std::size_t>(lua_gc(lua, LUA_GCCOUNT, 0)) * 1024);
    return call_wrapped(lua);
  }
  lua_pushinteger(lua, 0);
  return 1;
}

// redis.call throws a table, and scripts expect pcall to give its text.
int pcall_with_text(lua_State* lua) {
  const int results = call_wrapped(lua);
  if (lua_toboolean(lua, 1) != 0 || !lua_istable(lua, -1)) return results;
  lua_pushliteral(lua, "err");
  lua_rawget(lua, -2);
  lua_isstring(lua, -1) != 0 ? lua_replace(lua, -2) : lua_pop(lua, 1);
  return results;
}

int seeded_random(lua_State* lua) {
  Rng& rng = Machine::of(lua).rng;
  const int arguments = lua_gettop(lua);
  if (arguments > 2) return luaL_error(lua, "wrong number of arguments");
  if (arguments == 0) {
    lua_pushnumber(lua, rng.unit());
    return 1;
  }
  const std::int64_t low = arguments == 2 ? truncated(luaL_checknumber(lua, 1)) : 1;
  const std::int64_t high = truncated(luaL_checknumber(lua, arguments));
  luaL_argcheck(lua, low <= high, arguments, "interval is empty");
  const std::uint64_t offset =
      rng.below(static_cast<std::uint64_t>(high) - static_cast<std::uint64_t>(low) + 1);
  lua_pushnumber(lua, static_cast<double>(low) + static_cast<double>(offset));
  return 1;
}

int set_seed(lua_State* lua) {
  Machine::of(lua).rng = Rng(static_cast<std::uint64_t>(truncated(luaL_checknumber(lua, 1))));
  return 0;
}

void open_library(lua_State* lua, lua_CFunction open, const char* table) {
  lua_pushcfunction(lua, open);
  lua_call(lua, 0, 0);
  lua_getglobal(lua, table);
}

void remove_field(lua_State* lua, const char* name) {
  lua_pushnil(lua);
  lua_setfield(lua, -2, name);
}

}  // namespace

// The libraries io, os, package and debug are never opened.
void open_sandbox(lua_State* lua) {
  open_library(lua, luaopen_base, "_G");
  for (const char* name :
       {"dofile", "loadfile", "load", "loadstring", "getfenv", "setfenv", "newproxy", "print"})
    remove_field(lua, name);
  wrap(lua, "collectgarbage", charged_collectgarbage);
  wrap(lua, "pcall", pcall_with_text);
  wrap(lua, "select", charged_by_results);
  wrap(lua, "tonumber", charged_by_argument);
  wrap(lua, "tostring", tostring_without_address);
  wrap(lua, "unpack", checked_unpack);

  open_library(lua, luaopen_table, "table");
  wrap(lua, "concat", checked_concat);
  wrap(lua, "foreach", charged_by_entries);
  wrap(lua, "foreachi", charged_by_length);
  wrap(lua, "insert", charged_by_shift<3>);
  wrap(lua, "maxn", charged_by_entries);
  wrap(lua, "remove", charged_by_shift<2>);
  wrap(lua, "sort", charged_sort);

  open_library(lua, luaopen_string, "string");
  remove_field(lua, "dump");
  remove_field(lua, "gfind");
  for (const char* name : {"byte", "format", "lower", "reverse", "sub", "upper"})
    wrap(lua, name, charged_by_results);
  wrap(lua, "rep", charged_rep);

  open_library(lua, luaopen_math, "math");
  wrap(lua, "random", seeded_random);
  wrap(lua, "randomseed", set_seed);
}

// These catch mistakes, as in Redis. Safety does not rest on them, since no script sees another's state.
void close_globals(lua_State* lua) {
  lua_newtable(lua);
  lua_pushcfunction(lua, [](lua_State* inner) {
    return luaL_error(inner, "Script attempted to access nonexistent global variable '%s'",
                      luaL_checkstring(inner, 2));
  });
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua,
                    [](lua_State* inner) { return luaL_error(inner, "Attempt to modify a readonly table"); });
  lua_setfield(lua, -2, "__newindex");
  lua_setmetatable(lua, LUA_GLOBALSINDEX);
}

}  // namespace quorate::script
