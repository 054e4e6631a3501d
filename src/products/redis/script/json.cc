// cjson.encode, decode and null, with the defaults of Lua CJSON 2.1. That library itself takes memory outside
// of the arena and charges no steps.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

constexpr int deepest_json = 1000;
constexpr std::string_view escaped_bytes = "\"\\/\b\f\n\r\t";
constexpr std::string_view escape_letters = "\"\\/bfnrt";

void encode_json_string(Machine& machine, std::string_view text) {
  machine.append("\"");
  while (!text.empty()) {
    const auto special = [](unsigned char c) {
      return c < ' ' || c == 127 || c == '"' || c == '\\' || c == '/';
    };
    const auto plain = static_cast<std::size_t>(std::ranges::find_if(text, special) - text.begin());
    machine.append(text.substr(0, plain));
    if (plain == text.size()) break;
    const auto c = static_cast<unsigned char>(text[plain]);
    const std::size_t known = escaped_bytes.find(text[plain]);
    constexpr std::string_view digits = "0123456789abcdef";
    const std::array<char, 6> escape{'\\',
                                     known == std::string_view::npos ? 'u' : escape_letters[known],
                                     '0',
                                     '0',
                                     digits[c >> 4U],
                                     digits[c & 15U]};
    machine.append({escape.data(), escape[1] == 'u' ? 6U : 2U});
    text.remove_prefix(plain + 1);
  }
  machine.append("\"");
}

void encode_json_number(lua_State* lua, double number) {
  if (!std::isfinite(number)) luaL_error(lua, "Cannot serialise number: must not be NaN or Inf");
  std::array<char, 32> text{};
  const char* end =
      std::to_chars(text.data(), text.data() + text.size(), number, std::chars_format::general, 14).ptr;
  Machine::of(lua).charge(16);
  Machine::of(lua).append({text.data(), end});
}

// The highest index of the table on top of the stack. 0: it is an object.
int json_array_size(lua_State* lua) {
  double highest = 0;
  double count = 0;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1), ++count) {
    Machine::of(lua).charge(4);
    const double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
    if (key < 1 || key != std::floor(key)) return lua_pop(lua, 2), 0;
    highest = std::max(highest, key);
  }
  if (highest > 10 && highest > 2 * count)
    luaL_error(lua, "Cannot serialise table: excessively sparse array");
  return static_cast<int>(highest);
}

void encode_json(lua_State* lua, int depth);

void encode_json_table(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  if (depth > deepest_json || lua_checkstack(lua, 3) == 0)
    luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
  if (const int size = json_array_size(lua); size != 0) {
    for (int i = 1; i <= size; ++i) {
      machine.append(i == 1 ? "[" : ",");
      lua_rawgeti(lua, -1, i);
      encode_json(lua, depth);
    }
    return machine.append("]");
  }
  machine.append("{");
  lua_pushnil(lua);
  for (bool first = true; lua_next(lua, -2) != 0; first = false) {
    if (!first) machine.append(",");
    if (lua_type(lua, -2) == LUA_TNUMBER) {
      machine.append("\""), encode_json_number(lua, lua_tonumber(lua, -2)), machine.append("\"");
    } else if (lua_type(lua, -2) == LUA_TSTRING) {
      encode_json_string(machine, string_at(lua, -2));
    } else {
      luaL_error(lua, "Cannot serialise %s: table key must be a number or string", luaL_typename(lua, -2));
    }
    machine.append(":");
    encode_json(lua, depth);
  }
  machine.append("}");
}

// Pops the value.
void encode_json(lua_State* lua, int depth) {
  Machine& machine = Machine::of(lua);
  switch (lua_type(lua, -1)) {
    case LUA_TSTRING: encode_json_string(machine, string_at(lua, -1)); break;
    case LUA_TNUMBER: encode_json_number(lua, lua_tonumber(lua, -1)); break;
    case LUA_TBOOLEAN: machine.append(lua_toboolean(lua, -1) != 0 ? "true" : "false"); break;
    case LUA_TTABLE: encode_json_table(lua, depth + 1); break;
    case LUA_TNIL:
    case LUA_TLIGHTUSERDATA: machine.append("null"); break;
    default: luaL_error(lua, "Cannot serialise %s: type not supported", luaL_typename(lua, -1));
  }
  lua_pop(lua, 1);
}

class JsonReader {
 public:
  JsonReader(lua_State* lua, std::string_view text) : lua_(lua), machine_(&Machine::of(lua)), text_(text) {}

  void push_document() {
    push_value(0);
    skip_blanks();
    if (at_ != text_.size()) fail("the end");
  }

 private:
  void fail(const char* expected) {
    luaL_error(lua_, "Expected %s but found %s at character %d", expected,
               at_ < text_.size() ? "invalid token" : "T_END", static_cast<int>(at_ + 1));
  }

  void skip_blanks() { at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size()); }

  bool take(std::string_view token) {
    skip_blanks();
    const bool found = text_.substr(at_).starts_with(token);
    if (found) at_ += token.size();
    return found;
  }

  void push_value(int depth) {
    machine_->charge(16);
    if (take("\"")) return push_text();
    if (take("{")) return push_table(true, depth + 1);
    if (take("[")) return push_table(false, depth + 1);
    if (take("true")) return lua_pushboolean(lua_, 1);
    if (take("false")) return lua_pushboolean(lua_, 0);
    if (take("null")) return lua_pushlightuserdata(lua_, nullptr);
    const char* begin = text_.begin() + at_;  // Lua ends each string with a zero
    char* end = nullptr;
    lua_pushnumber(lua_, std::strtod(begin, &end));
    if (end == begin) fail("value");
    at_ += static_cast<std::size_t>(end - begin);
  }

  void push_table(bool is_object, int depth) {
    if (depth > deepest_json || lua_checkstack(lua_, 4) == 0)
      luaL_error(lua_, "Found too many nested data structures (%d) at character %d", depth,
                 static_cast<int>(at_));
    lua_newtable(lua_);
    const std::string_view closes = is_object ? "}" : "]";
    if (take(closes)) return;
    int index = 0;
    do {
      if (is_object && !take("\"")) fail("object key string");
      is_object ? push_text() : lua_pushinteger(lua_, ++index);
      if (is_object && !take(":")) fail("colon");
      push_value(depth);
      lua_rawset(lua_, -3);
    } while (take(","));
    if (!take(closes)) fail(is_object ? "comma or object end" : "comma or array end");
  }

  std::uint32_t take_hex() {
    std::uint32_t unit = 0;
    const std::string_view digits = text_.substr(at_, 4);
    if (std::from_chars(digits.begin(), digits.end(), unit, 16).ptr != digits.begin() + 4)
      fail("four hexadecimal digits");
    at_ += 4;
    return unit;
  }

  void append_code_point() {
    std::uint32_t point = take_hex();
    if (point >= 0xd800 && point < 0xe000) {
      if (point >= 0xdc00 || !text_.substr(at_).starts_with("\\u")) fail("a pair of surrogates");
      at_ += 2;
      const std::uint32_t low = take_hex() - 0xdc00;
      if (low >= 0x400) fail("a pair of surrogates");
      point = 0x10000 + ((point - 0xd800) << 10U) + low;
    }
    const std::size_t size = point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    std::array<char, 4> bytes{};
    for (std::size_t i = size - 1; i != 0; --i, point >>= 6U)
      bytes[i] = static_cast<char>(0x80U | (point & 0x3fU));
    bytes[0] = static_cast<char>(size == 1 ? point : (0xff00U >> size) | point);
    machine_->append({bytes.data(), size});
  }

  // After its opening quote.
  void push_text() {
    machine_->buffer.clear();
    for (;;) {
      const std::size_t end = std::min(text_.find_first_of("\"\\", at_), text_.size());
      machine_->append(text_.substr(at_, end - at_));
      at_ = end;
      if (end == text_.size()) fail("the end of a string");
      if (text_[at_++] == '"') return push_string(lua_, machine_->buffer);
      const char letter = at_ < text_.size() ? text_[at_] : '\0';
      if (letter != 'u' && !escape_letters.contains(letter)) fail("an escape code");
      ++at_;
      letter == 'u' ? append_code_point()
                    : machine_->append(escaped_bytes.substr(escape_letters.find(letter), 1));
    }
  }

  lua_State* lua_;
  Machine* machine_;
  std::string_view text_;
  std::size_t at_ = 0;
};

int json_encode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  Machine::of(lua).buffer.clear();
  encode_json(lua, 0);
  push_string(lua, Machine::of(lua).buffer);
  return 1;
}

int json_decode(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  Machine::of(lua).charge(string_at(lua, 1).size() / 4);
  JsonReader(lua, string_at(lua, 1)).push_document();
  return 1;
}

}  // namespace

void open_json(lua_State* lua) {
  constexpr luaL_Reg functions[] = {{"decode", json_decode}, {"encode", json_encode}, {nullptr, nullptr}};
  luaL_register(lua, "cjson", functions);
  lua_pushlightuserdata(lua, nullptr);
  lua_setfield(lua, -2, "null");
}

}  // namespace quorate::script
