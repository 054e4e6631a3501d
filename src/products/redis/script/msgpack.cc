// cmsgpack.pack, unpack, unpack_one and unpack_limit: MessagePack without extension types.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

constexpr int deepest_packed = 16;  // a table below that becomes nil, which also ends a cycle
constexpr int deepest_unpacked = 1000;

// A tag, and a number of so many bytes with the highest first.
void append_tagged(Machine& machine, unsigned tag, std::uint64_t number = 0, std::size_t size = 0) {
  std::array<char, 9> bytes{static_cast<char>(tag)};
  for (std::size_t i = size; i != 0; --i, number >>= 8U) bytes[i] = static_cast<char>(number);
  machine.append({bytes.data(), size + 1});
}

// The tags for 1, 2, 4 and 8 bytes follow each other.
unsigned width_class(std::uint64_t number) {
  return number <= 0xff ? 0 : number <= 0xffff ? 1 : number <= 0xffffffff ? 2 : 3;
}

void pack_number(Machine& machine, double number) {
  const std::int64_t whole = truncated(number);
  const auto bits = static_cast<std::uint64_t>(whole);
  if (static_cast<double>(whole) == number) {
    if (whole >= -32 && whole <= 127) return append_tagged(machine, static_cast<unsigned>(bits & 0xffU));
    const unsigned width = width_class(whole < 0 ? ~bits << 1U : bits);
    return append_tagged(machine, (whole < 0 ? 0xd0 : 0xcc) + width, bits, 1U << width);
  }
  const bool fits = std::isinf(number) || std::abs(number) <= std::numeric_limits<float>::max();
  if (fits && static_cast<float>(number) == number)
    return append_tagged(machine, 0xca, std::bit_cast<std::uint32_t>(static_cast<float>(number)), 4);
  append_tagged(machine, 0xcb, std::bit_cast<std::uint64_t>(number), 8);
}

void pack_value(lua_State* lua, int depth);

void pack_table(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  luaL_checkstack(lua, 4, "the table is nested too deeply");
  unsigned count = 0;
  double highest = 0;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1), ++count) {
    machine.charge(4);
    const double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
    highest = key >= 1 && key == std::floor(key) ? std::max(highest, key) : HUGE_VAL;
  }
  const bool is_array = highest == count;
  const unsigned wide = count > 0xffff ? 1 : 0;
  count < 16 ? append_tagged(machine, (is_array ? 0x90 : 0x80) + count)
             : append_tagged(machine, (is_array ? 0xdc : 0xde) + wide, count, 2U << wide);
  if (is_array) {
    for (unsigned i = 1; i <= count; ++i)
      lua_rawgeti(lua, -1, static_cast<int>(i)), pack_value(lua, depth + 1);
    return;
  }
  for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
    lua_pushvalue(lua, -2);
    pack_value(lua, depth + 1);
    pack_value(lua, depth + 1);
  }
}

// Pops the value.
void pack_value(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  const int type = lua_type(lua, -1);
  if (type == LUA_TSTRING) {
    const std::string_view text = string_at(lua, -1);
    const unsigned width = width_class(text.size());
    text.size() < 32 ? append_tagged(machine, 0xa0 + static_cast<unsigned>(text.size()))
                     : append_tagged(machine, 0xd9 + width, text.size(), 1U << width);
    machine.append(text);
  } else if (type == LUA_TNUMBER) {
    pack_number(machine, lua_tonumber(lua, -1));
  } else if (type == LUA_TTABLE && depth < deepest_packed) {
    pack_table(lua, depth);
  } else {
    append_tagged(machine, type != LUA_TBOOLEAN ? 0xc0 : lua_toboolean(lua, -1) != 0 ? 0xc3 : 0xc2);
  }
  lua_pop(lua, 1);
}

std::string_view take_bytes(lua_State* lua, std::string_view& rest, std::uint64_t size) {
  if (size > rest.size()) luaL_error(lua, "Missing bytes in input.");
  const std::string_view bytes = rest.substr(0, size);
  rest.remove_prefix(size);
  return bytes;
}

std::uint64_t take_number(lua_State* lua, std::string_view& rest, unsigned size) {
  std::uint64_t number = 0;
  for (const char byte : take_bytes(lua, rest, size))
    number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

void unpack_value(lua_State* lua, std::string_view& rest, int depth);

void unpack_table(lua_State* lua, std::string_view& rest, bool is_array, std::uint64_t count, int depth) {
  if (depth > deepest_unpacked) luaL_error(lua, "The input is nested too deeply.");
  lua_newtable(lua);
  for (std::uint64_t i = 1; i <= count; ++i) {
    is_array ? lua_pushnumber(lua, static_cast<double>(i)) : unpack_value(lua, rest, depth + 1);
    unpack_value(lua, rest, depth + 1);
    lua_rawset(lua, -3);
  }
}

void unpack_value(lua_State* lua, std::string_view& rest, int depth) {
  luaL_checkstack(lua, 4, "too many return values at once; use unpack_one or unpack_limit instead.");
  Machine::of(lua).charge(8);
  const auto number = [&](unsigned size) { return take_number(lua, rest, size); };
  const auto tag = static_cast<unsigned>(number(1));
  const auto among = [tag](unsigned first, unsigned last) { return tag >= first && tag <= last; };
  if (tag < 0x80 || tag >= 0xe0) return lua_pushinteger(lua, static_cast<std::int8_t>(tag));
  if (tag < 0xa0) return unpack_table(lua, rest, tag >= 0x90, tag & 15U, depth);
  if (tag < 0xc0) return push_string(lua, take_bytes(lua, rest, tag & 31U));
  if (tag == 0xc0) return lua_pushnil(lua);
  if (among(0xc2, 0xc3)) return lua_pushboolean(lua, tag == 0xc3 ? 1 : 0);
  if (tag == 0xca) return lua_pushnumber(lua, std::bit_cast<float>(static_cast<std::uint32_t>(number(4))));
  if (tag == 0xcb) return lua_pushnumber(lua, std::bit_cast<double>(number(8)));
  if (among(0xcc, 0xcf)) return lua_pushnumber(lua, static_cast<double>(number(1U << (tag - 0xcc))));
  if (among(0xd0, 0xd3)) {
    const unsigned size = 1U << (tag - 0xd0);
    const unsigned unused = 64 - 8 * size;
    return lua_pushnumber(lua,
                          static_cast<double>(static_cast<std::int64_t>(number(size) << unused) >> unused));
  }
  if (among(0xd9, 0xdb)) return push_string(lua, take_bytes(lua, rest, number(1U << (tag - 0xd9))));
  if (among(0xdc, 0xdf)) return unpack_table(lua, rest, tag < 0xde, number(2U << (tag & 1U)), depth);
  luaL_error(lua, "Bad data format in input.");
}

int msgpack_pack(lua_State* lua) {
  const int count = lua_gettop(lua);
  luaL_argcheck(lua, count != 0, 0, "MessagePack pack needs input.");
  Machine::of(lua).buffer.clear();
  for (int i = 1; i <= count; ++i) lua_pushvalue(lua, i), pack_value(lua, 0);
  push_string(lua, Machine::of(lua).buffer);
  return 1;
}

// Unless all is unpacked, the first result is the offset of the rest, or -1 if there is none.
int unpack_some(lua_State* lua, std::int64_t limit, std::int64_t offset) {
  const std::string_view input = string_at(lua, 1);
  if (limit < 0 || offset < 0 || offset > std::ssize(input))
    return luaL_error(lua, "Invalid offset or limit.");
  const bool all = limit == 0 && offset == 0;
  lua_settop(lua, 1);
  std::string_view rest = input.substr(static_cast<std::size_t>(offset));
  for (std::int64_t i = 0; !rest.empty() && (all || i < limit); ++i) unpack_value(lua, rest, 0);
  if (all) return lua_gettop(lua) - 1;
  lua_pushinteger(lua, rest.empty() ? -1 : std::ssize(input) - std::ssize(rest));
  lua_insert(lua, 2);
  return lua_gettop(lua) - 1;
}

int msgpack_unpack(lua_State* lua) { return unpack_some(lua, 0, 0); }
int msgpack_unpack_one(lua_State* lua) { return unpack_some(lua, 1, truncated(luaL_optnumber(lua, 2, 0))); }
int msgpack_unpack_limit(lua_State* lua) {
  const std::int64_t limit = truncated(luaL_checknumber(lua, 2));
  return unpack_some(lua, limit, truncated(luaL_optnumber(lua, 3, 0)));
}

}  // namespace

void open_msgpack(lua_State* lua) {
  constexpr luaL_Reg functions[] = {{"pack", msgpack_pack},
                                    {"unpack", msgpack_unpack},
                                    {"unpack_limit", msgpack_unpack_limit},
                                    {"unpack_one", msgpack_unpack_one},
                                    {nullptr, nullptr}};
  luaL_register(lua, "cmsgpack", functions);
}

}  // namespace quorate::script
