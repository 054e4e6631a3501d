#include "command/text/words.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

namespace quorate::cli {
namespace {

constexpr std::string_view blanks = " \t\r\n\f\v";

// Digits at the front of `text`: exactly `count`, to this base.
std::optional<std::uint32_t> take_number(std::string_view& text, std::size_t count, int base) {
  std::uint32_t value = 0;
  const char* end = text.data() + std::min(count, text.size());
  const auto [stop, error] = std::from_chars(text.data(), end, value, base);
  if (text.size() < count || error != std::errc() || stop != end) return std::nullopt;
  text.remove_prefix(count);
  return value;
}

// A character as UTF-8; false if there is none of this number.
bool append_character(std::string& to, std::uint32_t number) {
  const auto tail = [&](unsigned shift) { to += static_cast<char>(0x80U | ((number >> shift) & 0x3fU)); };
  if (number < 0x80) {
    to += static_cast<char>(number);
  } else if (number < 0x800) {
    to += static_cast<char>(0xc0U | (number >> 6U));
    tail(0);
  } else if (number < 0x10000) {
    if (number >= 0xd800 && number < 0xe000) return false;  // half of a pair of UTF-16
    to += static_cast<char>(0xe0U | (number >> 12U));
    tail(6);
    tail(0);
  } else if (number < 0x110000) {
    to += static_cast<char>(0xf0U | (number >> 18U));
    tail(12);
    tail(6);
    tail(0);
  } else {
    return false;
  }
  return true;
}

bool append_byte(std::string& to, std::optional<std::uint32_t> value) {
  if (!value || *value > 0xff) return false;
  to += static_cast<char>(*value);
  return true;
}

// Takes the escape behind a backslash off the front; false if there is no such.
bool take_escape(std::string_view& text, std::string& word) {
  if (text.empty()) return false;
  const char kind = text.front();
  if (kind >= '0' && kind <= '7') {
    if (auto value = take_number(text, 3, 8)) return append_byte(word, value);
    if (kind != '0') return false;  // Go has no \0; it can mean but one thing
  }
  text.remove_prefix(1);
  constexpr std::string_view names = "abfnrtv\\\"'0";
  constexpr std::string_view meant("\a\b\f\n\r\t\v\\\"'\0", names.size());
  if (const auto at = names.find(kind); at != std::string_view::npos) {
    word += meant[at];
    return true;
  }
  if (kind == 'x') return append_byte(word, take_number(text, 2, 16));
  if (kind != 'u' && kind != 'U') return false;
  const auto number = take_number(text, kind == 'u' ? 4 : 8, 16);
  return number && append_character(word, *number);
}

std::unexpected<std::string> unfinished(char quote) {
  return std::unexpected(fmt::format("a word that begins with {0} needs another {0} at its end", quote));
}

}  // namespace

std::expected<std::string, std::string> take_quoted(std::string_view& text) {
  const char quote = text.empty() ? '\0' : text.front();
  if (quote != '"' && quote != '\'') return std::unexpected("expecting a word in quotes");
  text.remove_prefix(1);
  std::string word;
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == quote) return word;
    if (c != '\\' || quote == '\'') {
      word += c;
      continue;
    }
    const std::string_view escape = text.substr(0, 1);
    if (!take_escape(text, word)) {
      return std::unexpected(fmt::format(
          R"(\{} means nothing in "…"; write \\ for a backslash, or put the word in '…', where all is literal)",
          escape));
    }
  }
  return unfinished(quote);
}

Words split_words(std::string_view line) {
  Words result;
  for (;;) {
    line.remove_prefix(std::min(line.find_first_not_of(blanks), line.size()));
    if (line.empty()) return result;
    if (line.front() != '"' && line.front() != '\'') {
      const auto end = std::min(line.find_first_of(blanks), line.size());
      result.words.emplace_back(line.substr(0, end));
      line.remove_prefix(end);
      continue;
    }
    auto word = take_quoted(line);
    if (!word) return {{}, std::move(word.error())};
    if (!line.empty() && blanks.find(line.front()) == std::string_view::npos) {
      return {{},
              fmt::format(
                  "there is a quote within a word, before {}; put a value with blanks or quotes in '…' as a "
                  "whole",
                  line.substr(0, line.find_first_of(blanks)))};
    }
    result.words.push_back(std::move(*word));
  }
}

std::expected<std::string, std::string> first_line(std::string line) {
  if (line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
  if (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff"))
    return std::unexpected("the text is UTF-16; save it as UTF-8");
  return line;
}

}  // namespace quorate::cli
