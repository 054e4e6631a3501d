#include "consul/api/files/hcl.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <vector>

#include <boost/json/value.hpp>
#include <fmt/format.h>

namespace quorate::api::files {
namespace {

namespace json = boost::json;

struct BadHcl {
  std::string words;
};

void append_utf8(std::string& out, std::uint32_t code) {
  const unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>(more == 0 ? code : (0xff80U >> more) | (code >> (6 * more)));
  for (unsigned i = more; i-- > 0;) out += static_cast<char>(0x80U | ((code >> (6 * i)) & 0x3fU));
}

void add_member(json::object& object, const std::string& key, json::value value) {
  json::value* former = object.if_contains(key);
  if (former == nullptr) {
    object.emplace(key, std::move(value));
    return;
  }
  if (!former->is_array()) {
    json::array list;
    list.push_back(std::move(*former));
    *former = std::move(list);
  }
  if (!value.is_array()) return former->get_array().push_back(std::move(value));
  for (auto& each : value.get_array()) former->get_array().push_back(std::move(each));
}

class HclParser {
 public:
  explicit HclParser(std::string_view text) : text_(text) {}

  json::object file() {
    auto all = members(0);
    if (!ended()) fail("this '}' closes nothing");
    return all;
  }

 private:
  static constexpr std::size_t kDeepest = 32;
  static constexpr auto npos = std::string_view::npos;

  [[noreturn]] void fail(const std::string& words) const {
    throw BadHcl{fmt::format("{}: {}", std::ranges::count(text_.substr(0, at_), '\n') + 1, words)};
  }
  [[nodiscard]] bool ended() const { return at_ >= text_.size(); }
  [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }
  [[nodiscard]] char peek() const { return ended() ? '\0' : text_[at_]; }
  bool take(std::string_view word) {
    const bool there = rest().starts_with(word);
    if (there) at_ += word.size();
    return there;
  }
  std::string_view line() {
    auto found = rest().substr(0, rest().find('\n'));
    at_ = std::min(text_.size(), at_ + found.size() + 1);
    if (found.ends_with('\r')) found.remove_suffix(1);
    return found;
  }

  void skip_blanks() {
    for (;;) {
      if (std::isspace(static_cast<unsigned char>(peek())) != 0) {
        ++at_;
      } else if (take("#") || take("//")) {
        line();
      } else if (take("/*")) {
        const auto end = text_.find("*/", at_);
        if (end == npos) fail("this comment has no end");
        at_ = end + 2;
      } else {
        return;
      }
    }
  }

  std::string_view word() {
    const auto within = [](char c) {
      const auto byte = static_cast<unsigned char>(c);
      return std::isalnum(byte) != 0 || byte >= 0x80 || std::string_view("_-.+").contains(c);
    };
    const std::size_t begin = at_;
    while (within(peek())) ++at_;
    return text_.substr(begin, at_ - begin);
  }

  json::object members(std::size_t depth) {
    json::object object;
    for (skip_blanks(); !ended() && peek() != '}'; skip_blanks()) {
      std::vector<std::string> keys;
      for (; keys.empty() || (peek() != '=' && peek() != '{'); skip_blanks()) {
        const bool quoted = peek() == '"';
        keys.push_back(quoted ? string() : std::string(word()));
        if (!quoted && keys.back().empty())
          fail(keys.size() == 1 ? "a name is expected" : "'=' or '{' is expected");
      }
      if (take("=") && keys.size() > 1) fail("a name has no value, or a block has no '{'");
      json::value member = value(depth + keys.size());
      for (; keys.size() > 1; keys.pop_back()) {
        json::object labelled;
        labelled.emplace(keys.back(), std::move(member));
        member = std::move(labelled);
      }
      add_member(object, keys.front(), std::move(member));
      skip_blanks();
      take(",");
    }
    return object;
  }

  json::value value(std::size_t depth) {
    if (depth > kDeepest) fail("blocks and lists are nested deeper than 32");
    skip_blanks();
    const std::size_t begin = at_;
    if (peek() == '"') return json::string(string());
    if (take("<<")) return json::string(heredoc());
    if (take("[")) return list(depth);
    if (!take("{")) return literal();
    auto object = members(depth);
    if (take("}")) return object;
    at_ = begin;
    fail("this '{' is not closed");
  }

  json::array list(std::size_t depth) {
    json::array values;
    for (skip_blanks(); !take("]"); skip_blanks()) {
      values.push_back(value(depth + 1));
      skip_blanks();
      if (!take(",") && peek() != ']') fail("',' or ']' is expected");
    }
    return values;
  }

  json::value literal() {
    const auto text = word();
    if (text == "true" || text == "false") return text == "true";
    const char* begin = text.data();
    const char* end = begin + text.size();
    const auto whole = [&](std::from_chars_result read) { return read.ec == std::errc() && read.ptr == end; };
    const bool hex = text.starts_with("0x") || text.starts_with("0X");
    const int base = hex ? 16 : text.starts_with('0') ? 8 : 10;
    if (std::int64_t number = 0; whole(std::from_chars(begin + (hex ? 2 : 0), end, number, base)))
      return number;
    if (double number = 0; whole(std::from_chars(begin, end, number)) && std::isfinite(number)) return number;
    fail("a value is expected; text and durations need double quotes");
  }

  std::string string() {
    std::string out;
    int braces = 0;  // within "${ }" nothing is escaped, and a quote does not end the string
    for (++at_; braces > 0 || !take("\"");) {
      if (ended() || (peek() == '\n' && braces == 0)) fail("this string is not closed");
      if (braces == 0 && take("\\")) {
        escape(out);
        continue;
      }
      if (peek() == '{' && (braces > 0 || text_[at_ - 1] == '$')) ++braces;
      if (peek() == '}' && braces > 0) --braces;
      out += text_[at_++];
    }
    return out;
  }

  void escape(std::string& out) {
    constexpr std::string_view names = "abfnrtv\\\"";
    constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\\"";
    if (const auto simple = names.find(peek()); simple != npos) {
      out += meanings[simple];
      ++at_;
      return;
    }
    const std::size_t size = take("x") ? 2 : take("u") ? 4 : take("U") ? 8 : 3;
    const auto digits = rest().substr(0, size);
    std::uint32_t code = 0;
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), code, size == 3 ? 8 : 16);
    const bool surrogate = code >= 0xd800 && code < 0xe000;
    if (static_cast<std::size_t>(read.ptr - digits.data()) != size || code > (size < 4 ? 0xffU : 0x10ffffU) ||
        surrogate)
      fail(R"(this escape is not known; write a backslash as \\)");
    at_ += size;
    if (size < 4) {
      out += static_cast<char>(code);
    } else {
      append_utf8(out, code);
    }
  }

  // "<<-" takes the indentation of the last line off the others.
  std::string heredoc() {
    const std::size_t begin = at_;
    const bool indented = take("-");
    const auto anchor = word();
    if (anchor.empty() || !line().empty()) {
      at_ = begin;
      fail("'<<' needs a word behind it, and nothing else");
    }
    std::vector<std::string_view> lines;
    while (!ended()) {
      const auto next = line();
      const auto indent = next.substr(0, next.find_first_not_of(" \t"));
      if (next.substr(indent.size()) != anchor) {
        lines.push_back(next);
        continue;
      }
      const bool strips =
          indented && std::ranges::all_of(lines, [&](auto each) { return each.starts_with(indent); });
      std::string out;
      for (const auto each : lines) out.append(each.substr(strips ? indent.size() : 0)).push_back('\n');
      return out;
    }
    at_ = begin;
    fail("the text behind this '<<' has no end");
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

std::expected<json::object, std::string> parse_hcl(std::string_view text) {
  try {
    return HclParser(text).file();
  } catch (const BadHcl& bad) {
    return std::unexpected(bad.words);
  }
}

}  // namespace quorate::api::files
