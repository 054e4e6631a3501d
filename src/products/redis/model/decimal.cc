#include "redis/model/decimal.h"

#include <algorithm>
#include <cstdint>

namespace quorate::models::redis {
namespace {

constexpr std::int64_t decimal_places = 17;
constexpr std::int64_t decimal_digits = 37;
constexpr std::size_t longest_decimal = 5120;

bool take_minus(std::string_view& word) {
  const bool minus = word.starts_with('-');
  if (minus || word.starts_with('+')) word.remove_prefix(1);
  return minus;
}

std::string_view take_digits(std::string_view& word) {
  const std::string_view digits = word.substr(0, word.find_first_not_of("0123456789"));
  word.remove_prefix(digits.size());
  return digits;
}

// Of what stands behind the digits.
std::optional<std::int64_t> exponent_of(std::string_view word) {
  if (word.empty()) return 0;
  if (word[0] != 'e' && word[0] != 'E') return std::nullopt;
  word.remove_prefix(1);
  const bool minus = take_minus(word);
  const std::string_view digits = take_digits(word);
  if (digits.empty() || !word.empty()) return std::nullopt;
  std::int64_t exponent = 0;
  for (const char digit : digits) exponent = std::min<std::int64_t>(exponent * 10 + (digit - '0'), 1'000'000);
  return minus ? -exponent : exponent;
}

}  // namespace

std::optional<Decimal> Decimal::of(std::string_view word) {
  if (word.size() > longest_decimal) return std::nullopt;
  const bool minus = take_minus(word);
  std::string digits(take_digits(word));
  std::string_view fraction;
  if (word.starts_with('.')) {
    word.remove_prefix(1);
    fraction = take_digits(word);
  }
  digits += fraction;
  const auto exponent = exponent_of(word);
  if (digits.empty() || !exponent) return std::nullopt;
  digits.erase(0, digits.find_first_not_of('0'));
  const std::int64_t kept = std::ssize(digits) - std::ssize(fraction) + *exponent + decimal_places;
  Decimal number;
  if (digits.empty() || kept < 0) return number;
  number.too_large_ = kept > decimal_digits;
  if (number.too_large_) return number;
  digits.resize(static_cast<std::size_t>(kept) + 1, '0');
  const bool round_up = digits.back() >= '5';
  digits.pop_back();
  for (const char digit : digits) number.units_ = number.units_ * 10 + (digit - '0');
  if (round_up) ++number.units_;
  if (minus) number.units_ = -number.units_;
  return number;
}

std::optional<std::string> Decimal::plus(const Decimal& other) const {
  constexpr Units too_much = Units{10'000'000'000'000'000'000U} * 1'000'000'000'000'000'000;
  const Units sum = units_ + other.units_;
  if (too_large_ || other.too_large_ || sum >= too_much || sum <= -too_much) return std::nullopt;
  return text_of(sum);
}

std::string Decimal::text_of(Units units) {
  std::string text;
  for (Units left = units; left != 0 || std::ssize(text) <= decimal_places; left /= 10)
    text.insert(text.begin(), static_cast<char>('0' + (units < 0 ? -(left % 10) : left % 10)));
  text.insert(text.end() - decimal_places, '.');
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return units < 0 ? '-' + text : text;
}

}  // namespace quorate::models::redis
