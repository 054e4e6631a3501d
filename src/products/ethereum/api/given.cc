#include "ethereum/api/given.h"

#include <algorithm>

#include <boost/json/value.hpp>

namespace quorate::api::ethereum {

std::string shortened(std::string_view text) {
  std::string shown(text.substr(0, 80));
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

Given::Given(const boost::json::value* value, std::string name)
    : value_(value != nullptr && value->is_null() ? nullptr : value), name_(std::move(name)) {}

void Given::fail(std::string_view why) const {
  throw Error{Error::invalid_params, (name_.empty() ? "the file" : name_) + " " + std::string(why)};
}

void Given::must_be(std::string_view what) const {
  fail((*this ? "must be " : "is missing: it must be ") + std::string(what));
}

bool Given::is_list() const { return *this && value_->is_array(); }
bool Given::is_object() const { return *this && value_->is_object(); }
bool Given::is_text() const { return *this && value_->is_string(); }

std::size_t Given::size() const {
  if (*this && !is_list()) must_be("a list");
  return *this ? value_->get_array().size() : 0;
}

Given Given::operator[](std::size_t index) const {
  return {index < size() ? &value_->get_array()[index] : nullptr, name_ + "[" + std::to_string(index) + "]"};
}

Given Given::field(std::string_view key) const {
  if (*this && !is_object()) must_be("an object");
  return {*this ? value_->get_object().if_contains(key) : nullptr,
          (name_.empty() ? "" : name_ + ".") + shortened(key)};
}

std::vector<std::string_view> Given::keys() const {
  std::vector<std::string_view> all;
  if (!*this) return all;
  if (!is_object()) must_be("an object");
  for (const auto& each : value_->get_object()) {
    if (!each.value().is_null()) all.emplace_back(each.key());
  }
  return all;
}

void Given::has_only(std::initializer_list<std::string_view> known) const {
  for (const std::string_view key : keys()) {
    if (std::ranges::count(known, key) == 0) field(key).fail("is not supported");
  }
}

std::string_view Given::text() const {
  if (!is_text()) must_be("a string");
  return value_->get_string();
}

bool Given::flag(bool fallback) const {
  if (*this && !value_->is_bool()) must_be("true or false");
  return *this ? value_->get_bool() : fallback;
}

double Given::fraction() const {
  if (!*this || !value_->is_number()) must_be("a number");
  return value_->to_number<double>();
}

Word Given::word() const {
  if (*this && value_->is_uint64()) return value_->get_uint64();
  if (*this && value_->is_int64() && value_->get_int64() >= 0)
    return static_cast<std::uint64_t>(value_->get_int64());
  const auto read = is_text() ? parse_quantity(text()) : std::nullopt;
  if (!read) must_be("a whole number of at most 256 bits, such as \"0x2a\"");
  return *read;
}

std::uint64_t Given::number() const {
  const Word read = word();
  if (!read.small()) must_be("a number of at most 64 bits");
  return read.low();
}

std::string Given::data() const {
  auto read = is_text() ? parse_data(text()) : std::nullopt;
  if (!read) must_be("0x and two hexadecimal digits for each byte");
  return std::move(*read);
}

Address Given::address() const {
  const auto read = is_text() ? parse_fixed<Address>(text()) : std::nullopt;
  if (!read) must_be("an address: 0x and 40 hexadecimal digits");
  return *read;
}

Hash Given::hash() const {
  const auto read = is_text() ? parse_fixed<Hash>(text()) : std::nullopt;
  if (!read) must_be("0x and 64 hexadecimal digits");
  return *read;
}

}  // namespace quorate::api::ethereum
