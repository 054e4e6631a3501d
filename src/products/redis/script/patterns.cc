// string.find, match, gmatch and gsub, as section 5.4.1 of Lua 5.1's manual describes them. Lua's own can
// take exponential time and unbounded stack within one instruction. These charge each step, and bound their
// depth.
#include <algorithm>
#include <array>
#include <cstring>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

constexpr std::size_t no_match = std::string_view::npos;
constexpr int deepest_match = 200;

// Whether a byte is in a class such as %a. The locale plays no part.
bool is_in_named_class(unsigned char c, char name) {
  const auto within = [c](char low, char high) { return c >= low && c <= high; };
  const bool letter = within('a', 'z') || within('A', 'Z');
  const bool digit = within('0', '9');
  const bool negated = name >= 'A' && name <= 'Z';
  switch (negated ? name - 'A' + 'a' : name) {
    case 'a': return letter != negated;
    case 'c': return (c < ' ' || c == 127) != negated;
    case 'd': return digit != negated;
    case 'l': return within('a', 'z') != negated;
    case 'p': return (within('!', '~') && !letter && !digit) != negated;
    case 's': return (c == ' ' || within('\t', '\r')) != negated;
    case 'u': return within('A', 'Z') != negated;
    case 'w': return (letter || digit) != negated;
    case 'x': return (digit || within('a', 'f') || within('A', 'F')) != negated;
    case 'z': return (c == 0) != negated;
    default: return c == static_cast<unsigned char>(name);
  }
}

// `item` stands for one byte: a literal, a dot, a class, or a set in brackets.
bool item_matches(std::string_view item, char byte) {
  if (item.size() == 1) return item[0] == '.' || item[0] == byte;
  const auto c = static_cast<unsigned char>(byte);
  if (item[0] == '%') return is_in_named_class(c, item[1]);
  const bool negated = item[1] == '^';
  for (std::string_view set = item.substr(negated ? 2 : 1, item.size() - (negated ? 3 : 2)); !set.empty();) {
    const bool escaped = set[0] == '%' && set.size() > 1;
    const bool range = !escaped && set.size() > 2 && set[1] == '-';
    const bool found =
        escaped ? is_in_named_class(c, set[1])
        : range ? c >= static_cast<unsigned char>(set[0]) && c <= static_cast<unsigned char>(set[2])
                : set[0] == byte;
    if (found) return !negated;
    set.remove_prefix(escaped ? 2 : range ? 3 : 1);
  }
  return negated;
}

class Matcher {
 public:
  // In Lua 5.1 a zero byte ends a pattern.
  Matcher(lua_State* lua, std::string_view its_text, const char* pattern, bool may_anchor)
      : text(its_text), lua_(lua), machine_(&Machine::of(lua)), pattern_(pattern) {
    machine_->charge_bytes(pattern_.size());
    anchored = may_anchor && pattern_.starts_with('^');
    if (anchored) pattern_.remove_prefix(1);
  }

  // Where a match that begins there ends.
  std::size_t match_at(std::size_t at) {
    count_ = 0;
    return match(at, pattern_, 0);
  }

  // Without captures, the whole match stands for the first one.
  void push_capture(std::size_t index, std::size_t begin, std::size_t end) {
    if (index == 0 && count_ == 0) return push_string(lua_, text.substr(begin, end - begin));
    if (index >= count_) luaL_error(lua_, "invalid capture index");
    const Capture& capture = captures_[index];
    if (capture.is_position) return lua_pushinteger(lua_, static_cast<lua_Integer>(capture.begin + 1));
    if (capture.end == no_match) luaL_error(lua_, "unfinished capture");
    push_string(lua_, text.substr(capture.begin, capture.end - capture.begin));
  }

  int push_captures(std::size_t begin, std::size_t end, bool or_whole) {
    const std::size_t count = count_ == 0 && or_whole ? 1 : count_;
    luaL_checkstack(lua_, static_cast<int>(count), "too many captures");
    for (std::size_t i = 0; i < count; ++i) push_capture(i, begin, end);
    return static_cast<int>(count);
  }

  std::string_view text;
  bool anchored = false;

 private:
  struct Capture {
    std::size_t begin = 0;
    std::size_t end = no_match;  // while it is open
    bool is_position = false;
  };

  std::string_view take_item(std::string_view& pattern) {
    std::size_t size = pattern[0] == '%' ? 2 : 1;
    if (size > pattern.size()) luaL_error(lua_, "malformed pattern (ends with '%%')");
    if (pattern[0] == '[') {
      const std::size_t first = pattern.starts_with("[^") ? 2 : 1;  // a bracket there is a member of the set
      for (size = first; size < pattern.size() && (size == first || pattern[size] != ']');)
        size += pattern[size] == '%' ? 2U : 1U;
      if (size++ >= pattern.size()) luaL_error(lua_, "malformed pattern (missing ']')");
    }
    machine_->charge_bytes(size);
    const std::string_view item = pattern.substr(0, size);
    pattern.remove_prefix(size);
    return item;
  }

  bool has_item_at(std::size_t at, std::string_view item) {
    machine_->charge(1 + item.size() / 4);
    return at < text.size() && item_matches(item, text[at]);
  }

  std::size_t match(std::size_t at, std::string_view pattern, int depth) {
    if (depth > deepest_match) luaL_error(lua_, "pattern too complex");
    machine_->charge(1);
    while (at != no_match && !pattern.empty()) {
      if (pattern[0] == '(') return open_capture(at, pattern.substr(1), depth + 1);
      if (pattern[0] == ')') return close_capture(at, pattern.substr(1), depth + 1);
      if (pattern == "$") return at == text.size() ? at : no_match;
      const char escape = pattern[0] == '%' && pattern.size() > 1 ? pattern[1] : '\0';
      if (escape == 'b' || escape == 'f' || (escape >= '0' && escape <= '9')) {
        pattern.remove_prefix(2);
        at = escape == 'b'   ? balanced(at, pattern)
             : escape == 'f' ? frontier(at, pattern)
                             : repeated(at, escape);
        continue;
      }
      const std::string_view item = take_item(pattern);
      if (!pattern.empty() && std::string_view("?*+-").contains(pattern[0]))
        return quantified(at, item, pattern[0], pattern.substr(1), depth + 1);
      at = has_item_at(at, item) ? at + 1 : no_match;
    }
    return at;
  }

  std::size_t quantified(std::size_t at, std::string_view item, char quantifier, std::string_view rest,
                         int depth) {
    if (quantifier == '-') {
      for (;; ++at) {
        const std::size_t end = match(at, rest, depth);
        if (end != no_match || !has_item_at(at, item)) return end;
      }
    }
    std::size_t count = 0;
    while ((quantifier != '?' || count == 0) && has_item_at(at + count, item)) ++count;
    for (std::size_t tries = quantifier == '+' ? count : count + 1; tries != 0; --tries, --count) {
      if (const std::size_t end = match(at + count, rest, depth); end != no_match) return end;
    }
    return no_match;
  }

  std::size_t open_capture(std::size_t at, std::string_view rest, int depth) {
    if (count_ == captures_.size()) luaL_error(lua_, "too many captures");
    const bool is_position = rest.starts_with(')');
    captures_[count_++] = {at, is_position ? at : no_match, is_position};
    const std::size_t end = match(at, rest.substr(is_position ? 1 : 0), depth);
    if (end == no_match) --count_;
    return end;
  }

  std::size_t close_capture(std::size_t at, std::string_view rest, int depth) {
    std::size_t open = count_;
    while (open != 0 && captures_[open - 1].end != no_match) --open;
    if (open-- == 0) luaL_error(lua_, "invalid pattern capture");
    captures_[open].end = at;
    const std::size_t end = match(at, rest, depth);
    if (end == no_match) captures_[open].end = no_match;
    return end;
  }

  std::size_t balanced(std::size_t at, std::string_view& pattern) {
    if (pattern.size() < 2) luaL_error(lua_, "unbalanced pattern");
    const char opens = pattern[0];
    const char closes = pattern[1];
    pattern.remove_prefix(2);
    if (at == text.size() || text[at] != opens) return no_match;
    for (std::size_t open = 1; ++at < text.size();) {
      machine_->charge(1);
      if (text[at] == closes && --open == 0) return at + 1;
      if (text[at] != closes && text[at] == opens) ++open;
    }
    return no_match;
  }

  std::size_t frontier(std::size_t at, std::string_view& pattern) {
    if (!pattern.starts_with('[')) luaL_error(lua_, "missing '[' after '%%f' in pattern");
    const std::string_view set = take_item(pattern);
    const bool before = item_matches(set, at == 0 ? '\0' : text[at - 1]);
    return !before && item_matches(set, at == text.size() ? '\0' : text[at]) ? at : no_match;
  }

  std::size_t repeated(std::size_t at, char digit) {
    const auto index = static_cast<std::size_t>(digit - '1');
    if (index >= count_ || captures_[index].end == no_match) luaL_error(lua_, "invalid capture index");
    const Capture& capture = captures_[index];
    const std::string_view earlier = text.substr(capture.begin, capture.end - capture.begin);
    machine_->charge_bytes(earlier.size());
    return !capture.is_position && text.substr(at).starts_with(earlier) ? at + earlier.size() : no_match;
  }

  lua_State* lua_;
  Machine* machine_;
  std::string_view pattern_;
  std::array<Capture, LUA_MAXCAPTURES> captures_{};
  std::size_t count_ = 0;
};

int push_span(lua_State* lua, std::size_t begin, std::size_t end) {
  lua_pushinteger(lua, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(lua, static_cast<lua_Integer>(end));
  return 2;
}

template <bool Finds>
int search(lua_State* lua) {
  const std::string_view text = string_at(lua, 1);
  const std::string_view pattern = string_at(lua, 2);
  const std::int64_t given = truncated(luaL_optnumber(lua, 3, 1));
  const std::int64_t from = given < 0 ? given + std::ssize(text) : given - 1;
  auto at = static_cast<std::size_t>(std::clamp<std::int64_t>(from, 0, std::ssize(text)));
  const char* terminated = lua_tostring(lua, 2);
  if (Finds && (lua_toboolean(lua, 4) != 0 || std::strpbrk(terminated, "^$*+?.([%-") == nullptr)) {
    const auto* found =
        static_cast<const char*>(::memmem(text.begin() + at, text.size() - at, terminated, pattern.size()));
    const std::size_t begin = found == nullptr ? text.size() : static_cast<std::size_t>(found - text.begin());
    Machine::of(lua).charge_bytes(begin - at + pattern.size());
    if (found != nullptr) return push_span(lua, begin, begin + pattern.size());
  } else {
    Matcher matcher(lua, text, terminated, true);
    do {
      const std::size_t end = matcher.match_at(at);
      if (end == no_match) continue;
      const int span = Finds ? push_span(lua, at, end) : 0;
      return span + matcher.push_captures(at, end, !Finds);
    } while (at++ < text.size() && !matcher.anchored);
  }
  lua_pushnil(lua);
  return 1;
}

// Its upvalues are the text, the pattern, and where the next search begins.
int next_match(lua_State* lua) {
  Matcher matcher(lua, string_at(lua, lua_upvalueindex(1)), lua_tostring(lua, lua_upvalueindex(2)), false);
  for (auto at = static_cast<std::size_t>(lua_tointeger(lua, lua_upvalueindex(3))); at <= matcher.text.size();
       ++at) {
    const std::size_t end = matcher.match_at(at);
    if (end == no_match) continue;
    lua_pushinteger(lua, static_cast<lua_Integer>(std::max(end, at + 1)));
    lua_replace(lua, lua_upvalueindex(3));
    return matcher.push_captures(at, end, true);
  }
  return 0;
}

int each_match(lua_State* lua) {
  luaL_checkstring(lua, 1);
  luaL_checkstring(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, next_match, 3);
  return 1;
}

// The third argument of gsub says what takes the place of a match.
void add_replacement(lua_State* lua, Matcher& matcher, luaL_Buffer& out, std::size_t begin, std::size_t end) {
  const std::string_view whole = matcher.text.substr(begin, end - begin);
  if (lua_isstring(lua, 3) != 0) {
    const std::string_view form = string_at(lua, 3);
    Machine::of(lua).charge(form.size());
    for (std::size_t i = 0; i < form.size(); ++i) {
      const bool escaped = form[i] == '%';
      const char c = !escaped ? form[i] : ++i < form.size() ? form[i] : '\0';
      if (escaped && c >= '0' && c <= '9') {
        c == '0' ? push_string(lua, whole)
                 : matcher.push_capture(static_cast<std::size_t>(c - '1'), begin, end);
        luaL_addvalue(&out);
      } else {
        luaL_addlstring(&out, &c, 1);
      }
    }
    return;
  }
  if (lua_istable(lua, 3)) {
    matcher.push_capture(0, begin, end);
    lua_gettable(lua, 3);
  } else {
    lua_pushvalue(lua, 3);
    lua_call(lua, matcher.push_captures(begin, end, true), 1);
  }
  if (lua_toboolean(lua, -1) == 0) lua_pop(lua, 1), push_string(lua, whole);
  if (lua_isstring(lua, -1) == 0) luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  luaL_addvalue(&out);
}

int substitute(lua_State* lua) {
  const std::string_view text = string_at(lua, 1);
  Matcher matcher(lua, text, luaL_checkstring(lua, 2), true);
  const double most = luaL_optnumber(lua, 4, static_cast<double>(text.size() + 1));
  luaL_argcheck(lua, lua_isstring(lua, 3) != 0 || lua_istable(lua, 3) || lua_isfunction(lua, 3), 3,
                "string/function/table expected");
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  std::int64_t count = 0;
  std::size_t at = 0;
  while (count < truncated(most)) {
    const std::size_t end = matcher.match_at(at);
    if (end != no_match) ++count, add_replacement(lua, matcher, out, at, end);
    if (end != no_match && end != at) {
      at = end;
    } else if (at < text.size()) {
      luaL_addlstring(&out, &text[at++], 1);
    } else {
      break;
    }
    if (matcher.anchored) break;
  }
  push_string(lua, text.substr(at));
  luaL_addvalue(&out);
  luaL_pushresult(&out);
  lua_pushinteger(lua, count);
  return 2;
}

}  // namespace

void open_patterns(lua_State* lua) {
  constexpr luaL_Reg functions[] = {{"find", search<true>},
                                    {"gmatch", each_match},
                                    {"gsub", substitute},
                                    {"match", search<false>},
                                    {nullptr, nullptr}};
  luaL_register(lua, "string", functions);
}

}  // namespace quorate::script
