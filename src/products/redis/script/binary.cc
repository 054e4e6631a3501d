// The libraries `bit`, with the functions of Lua BitOp, and `struct`, with the formats of Lua's struct
// library.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <functional>
#include <limits>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

std::uint32_t bits_at(lua_State* lua, int at) {
  return static_cast<std::uint32_t>(truncated(std::nearbyint(luaL_checknumber(lua, at))));
}

int push_bits(lua_State* lua, std::uint32_t bits) {
  lua_pushinteger(lua, static_cast<std::int32_t>(bits));
  return 1;
}

template <class Operation>
int fold_bits(lua_State* lua) {
  std::uint32_t bits = bits_at(lua, 1);
  for (int at = 2; at <= lua_gettop(lua); ++at) bits = Operation()(bits, bits_at(lua, at));
  return push_bits(lua, bits);
}

template <std::uint32_t (*Shift)(std::uint32_t, int)>
int shift_bits(lua_State* lua) {
  const std::uint32_t bits = bits_at(lua, 1);
  return push_bits(lua, Shift(bits, static_cast<int>(bits_at(lua, 2) % 32)));
}

std::uint32_t shifted_left(std::uint32_t bits, int by) { return bits << by; }
std::uint32_t shifted_right(std::uint32_t bits, int by) { return bits >> by; }
std::uint32_t shifted_with_sign(std::uint32_t bits, int by) {
  return static_cast<std::uint32_t>(static_cast<std::int32_t>(bits) >> by);
}
std::uint32_t rotated_left(std::uint32_t bits, int by) { return std::rotl(bits, by); }
std::uint32_t rotated_right(std::uint32_t bits, int by) { return std::rotr(bits, by); }

int bits_as_hex(lua_State* lua) {
  std::uint32_t bits = bits_at(lua, 1);
  const std::int64_t width = lua_isnone(lua, 2) ? 8 : static_cast<std::int32_t>(bits_at(lua, 2));
  const std::string_view digits = width < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
  std::array<char, 8> text{};
  const std::size_t size = std::min(static_cast<std::size_t>(std::abs(width)), text.size());
  for (std::size_t i = size; i != 0; --i, bits >>= 4U) text[i - 1] = digits[bits & 15U];
  push_string(lua, {text.data(), size});
  return 1;
}

// Reads the fields of a format one by one.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {
    Machine::of(lua).charge(4 * rest_.size());
  }

  // False at the end.
  bool next() {
    while (!rest_.empty()) {
      letter = rest_.front();
      rest_.remove_prefix(1);
      switch (letter) {
        case ' ': break;
        case '<':
        case '>': big_endian_ = letter == '>'; break;
        case '!':
          alignment_ = take_size(8);
          if (!std::has_single_bit(alignment_))
            luaL_error(lua_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
          break;
        default: size = size_of_field(); return true;
      }
    }
    return false;
  }

  [[nodiscard]] std::size_t padding_at(std::size_t offset) const {
    return size == 0 || letter == 'c' ? 0 : (0 - offset) & (std::min(size, alignment_) - 1);
  }
  [[nodiscard]] bool is_text() const { return letter == 'c' || letter == 's'; }
  // Where the field has the byte of this significance.
  [[nodiscard]] std::size_t place_of(std::size_t byte) const { return big_endian_ ? size - 1 - byte : byte; }

  char letter = 0;
  std::size_t size = 0;  // 0: it depends on the value

 private:
  std::size_t take_size(std::size_t usual) {
    if (rest_.empty() || rest_.front() < '0' || rest_.front() > '9') return usual;
    std::size_t number = 0;
    for (; !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; rest_.remove_prefix(1)) {
      number = 10 * number + static_cast<std::size_t>(rest_.front() - '0');
      if (number > INT32_MAX) luaL_error(lua_, "integral size overflow");
    }
    return number;
  }

  std::size_t size_of_field() {
    const auto is_one_of = [this](std::string_view letters) { return letters.contains(letter); };
    if (is_one_of("cs")) return letter == 'c' ? take_size(1) : 0;
    if (is_one_of("bBxhHf")) return is_one_of("bBx") ? 1 : letter == 'f' ? 4 : 2;
    if (is_one_of("lLTd")) return 8;
    if (!is_one_of("iI")) luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", letter));
    const std::size_t bytes = take_size(4);
    if (bytes == 0 || bytes > 32)
      luaL_error(lua_, "integral size %d is larger than limit of 32", static_cast<int>(bytes));
    return bytes;
  }

  lua_State* lua_;
  std::string_view rest_;
  bool big_endian_ = false;
  std::size_t alignment_ = 1;
};

std::uint64_t bits_of_field(char letter, double number) {
  if (letter == 'd') return std::bit_cast<std::uint64_t>(number);
  if (letter == 'f') return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  return number >= 0x1p63 && number < 0x1p64 ? static_cast<std::uint64_t>(number)
                                             : static_cast<std::uint64_t>(truncated(number));
}

double number_of_field(const StructFormat& format, std::string_view bytes) {
  const std::size_t size = std::min<std::size_t>(format.size, 8);
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < size; ++i)
    bits |= std::uint64_t{static_cast<unsigned char>(bytes[format.place_of(i)])} << (8 * i);
  if (format.letter == 'd') return std::bit_cast<double>(bits);
  if (format.letter == 'f') return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (format.letter < 'a') return static_cast<double>(bits);
  const std::size_t unused = 64 - 8 * size;
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int struct_pack(lua_State* lua) {
  Machine& machine = Machine::of(lua);
  machine.buffer.clear();
  int argument = 1;
  for (StructFormat format(lua); format.next();) {
    std::array<char, 32> bytes{};
    machine.append({bytes.data(), format.padding_at(machine.buffer.size())});
    if (format.is_text()) {
      const std::string_view text = string_at(lua, ++argument);
      luaL_argcheck(lua, text.size() >= format.size, argument, "string too short");
      machine.append(format.size == 0 ? text : text.substr(0, format.size));
      if (format.letter == 's') machine.append({bytes.data(), 1});
      continue;
    }
    std::uint64_t bits =
        format.letter == 'x' ? 0 : bits_of_field(format.letter, luaL_checknumber(lua, ++argument));
    for (std::size_t i = 0; i < format.size; ++i, bits >>= 8U)
      bytes[format.place_of(i)] = static_cast<char>(bits);
    machine.append({bytes.data(), format.size});
  }
  push_string(lua, machine.buffer);
  return 1;
}

// The last result is the position after what was read.
int struct_unpack(lua_State* lua) {
  StructFormat format(lua);
  const std::string_view data = string_at(lua, 2);
  const std::int64_t first = truncated(luaL_optnumber(lua, 3, 1));
  luaL_argcheck(lua, first > 0, 3, "offset must be 1 or greater");
  lua_settop(lua, 2);
  auto at = static_cast<std::size_t>(first - 1);
  while (format.next()) {
    luaL_checkstack(lua, 2, "too many results");
    at += format.padding_at(at);
    std::size_t size = format.size;
    if (format.letter == 'c' && size == 0) {  // the number before it is its size
      if (lua_gettop(lua) == 2 || lua_isnumber(lua, -1) == 0)
        luaL_error(lua, "format 'c0' needs a previous size");
      size = static_cast<std::size_t>(truncated(lua_tonumber(lua, -1)));
      lua_pop(lua, 1);
    }
    luaL_argcheck(lua, size <= data.size() && at <= data.size() - size, 2, "data string too short");
    if (format.letter == 's') {
      if (data.find('\0', at) == std::string_view::npos) luaL_error(lua, "unfinished string in data");
      size = data.find('\0', at) - at;
    }
    if (format.is_text()) push_string(lua, data.substr(at, size));
    if (!format.is_text() && format.letter != 'x')
      lua_pushnumber(lua, number_of_field(format, data.substr(at)));
    at += format.letter == 's' ? size + 1 : size;
  }
  lua_pushnumber(lua, static_cast<double>(at + 1));
  return lua_gettop(lua) - 2;
}

int struct_size(lua_State* lua) {
  std::size_t size = 0;
  for (StructFormat format(lua); format.next(); size += format.padding_at(size) + format.size)
    luaL_argcheck(lua, format.size != 0, 1, "options 'c0' - 's' have undefined sizes");
  lua_pushnumber(lua, static_cast<double>(size));
  return 1;
}

}  // namespace

void open_binary(lua_State* lua) {
  constexpr luaL_Reg of_bit[] = {
      {"arshift", shift_bits<shifted_with_sign>},
      {"band", fold_bits<std::bit_and<>>},
      {"bnot", [](lua_State* inner) { return push_bits(inner, ~bits_at(inner, 1)); }},
      {"bor", fold_bits<std::bit_or<>>},
      {"bswap", [](lua_State* inner) { return push_bits(inner, std::byteswap(bits_at(inner, 1))); }},
      {"bxor", fold_bits<std::bit_xor<>>},
      {"lshift", shift_bits<shifted_left>},
      {"rol", shift_bits<rotated_left>},
      {"ror", shift_bits<rotated_right>},
      {"rshift", shift_bits<shifted_right>},
      {"tobit", [](lua_State* inner) { return push_bits(inner, bits_at(inner, 1)); }},
      {"tohex", bits_as_hex},
      {nullptr, nullptr}};
  luaL_register(lua, "bit", of_bit);
  constexpr luaL_Reg of_struct[] = {
      {"pack", struct_pack}, {"size", struct_size}, {"unpack", struct_unpack}, {nullptr, nullptr}};
  luaL_register(lua, "struct", of_struct);
}

}  // namespace quorate::script
