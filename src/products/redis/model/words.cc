#include "redis/model/words.h"

#include <algorithm>
#include <charconv>

namespace quorate::models::redis {
namespace {

char lower_letter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

// Takes a class off `pattern`, whose '[' is gone. One without a ']' ends with the pattern.
bool in_class(std::string_view& pattern, char c) {
  const auto byte = [](char each) { return static_cast<unsigned char>(each); };
  const bool negated = pattern.starts_with('^');
  if (negated) pattern.remove_prefix(1);
  bool found = false;
  while (!pattern.empty() && pattern[0] != ']') {
    const bool escaped = pattern[0] == '\\' && pattern.size() >= 2;
    const bool range = !escaped && pattern.size() >= 3 && pattern[1] == '-';
    const unsigned char one = byte(pattern[escaped ? 1 : 0]);
    const unsigned char other = range ? byte(pattern[2]) : one;
    found = found || (byte(c) >= std::min(one, other) && byte(c) <= std::max(one, other));
    pattern.remove_prefix(range ? 3 : escaped ? 2 : 1);
  }
  if (!pattern.empty()) pattern.remove_prefix(1);
  return found != negated;
}

// Takes what stands for one character off `pattern`.
bool matches_one(std::string_view& pattern, char c) {
  char first = pattern[0];
  pattern.remove_prefix(1);
  if (first == '?') return true;
  if (first == '[') return in_class(pattern, c);
  if (first == '\\' && !pattern.empty()) {
    first = pattern[0];
    pattern.remove_prefix(1);
  }
  return first == c;
}

}  // namespace

void pack_length(std::string& packed, std::size_t length) {
  for (; length >= 0x80U; length >>= 7U) packed += static_cast<char>(length | 0x80U);
  packed += static_cast<char>(length);
}

void pack(std::string& packed, std::string_view word) {
  pack_length(packed, word.size());
  packed += word;
}

std::string packed(Words words) {
  std::string all;
  for (const std::string_view word : words) pack(all, word);
  return all;
}

std::optional<std::string_view> take_word(std::string_view& packed) {
  std::uint64_t length = 0;
  for (std::size_t i = 0; i < packed.size() && i < 5; ++i) {
    const auto byte = static_cast<unsigned char>(packed[i]);
    length |= std::uint64_t{byte & 0x7fU} << (7 * i);
    if (byte >= 0x80U) continue;
    if (length > packed.size() - i - 1) break;
    const std::string_view word = packed.substr(i + 1, length);
    packed.remove_prefix(i + 1 + length);
    return word;
  }
  return std::nullopt;
}

void unpack(std::string_view packed, std::vector<std::string_view>& words) {
  words.clear();
  while (const auto word = take_word(packed)) words.push_back(*word);
  if (!packed.empty()) words.clear();
}

bool is(std::string_view word, std::string_view lower_case) {
  return std::ranges::equal(word, lower_case, {}, lower_letter);
}

std::string lower(std::string_view word) {
  std::string text(word);
  for (char& c : text) c = lower_letter(c);
  return text;
}

std::optional<std::int64_t> integer_of(std::string_view word) {
  if (word != "0" && (word.starts_with('0') || word.starts_with("-0"))) return std::nullopt;
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
  if (error != std::errc() || end != word.data() + word.size()) return std::nullopt;
  return value;
}

bool matches(std::string_view pattern, std::string_view text) {
  std::int64_t steps = INT64_MAX;
  return matches(pattern, text, steps);
}

// Only the last star is ever tried again, so no pattern takes exponential time.
bool matches(std::string_view pattern, std::string_view text, std::int64_t& steps) {
  std::optional<std::string_view> behind_star;
  std::string_view tried;  // the text that was matched against `behind_star` last
  while (!text.empty()) {
    steps -= pattern.starts_with('[') ? std::ssize(pattern) : 1;
    if (steps < 0) return false;
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      if (pattern.empty()) return true;
      behind_star = pattern;
      tried = text;
    } else if (!pattern.empty() && matches_one(pattern, text[0])) {
      text.remove_prefix(1);
    } else if (behind_star) {
      pattern = *behind_star;
      tried.remove_prefix(1);
      text = tried;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*') == std::string_view::npos;
}

}  // namespace quorate::models::redis
