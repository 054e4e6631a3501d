// Numbers, bytes and addresses as Ethereum's clients and files write them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ethereum/model/evm/hashes.h"

namespace quorate::api::ethereum {

namespace model = models::ethereum;
using model::Address;
using model::Hash;
using model::Word;

[[nodiscard]] std::string hex_data(std::string_view bytes);  // 0x, and two digits for each byte
[[nodiscard]] std::string hex_quantity(const Word& number);  // 0x, and no zeroes in front
[[nodiscard]] std::string decimal(Word number);
[[nodiscard]] std::string checksummed(const Address& address);  // EIP-55

// In either case, and with or without 0x.
[[nodiscard]] std::optional<std::string> parse_data(std::string_view text);
// Hexadecimal behind 0x, else decimal.
[[nodiscard]] std::optional<Word> parse_quantity(std::string_view text);
template <class Sized>
[[nodiscard]] std::optional<Sized> parse_fixed(std::string_view text) {
  const auto bytes = parse_data(text);
  return bytes && bytes->size() == Sized::size ? std::optional(Sized::of(*bytes)) : std::nullopt;
}

// One in both cases must have its checksum.
[[nodiscard]] std::optional<Address> parse_address(std::string_view text);

// Writes a JSON object. Names are plain words.
class Object {
 public:
  Object& json(std::string_view name, std::string_view value);
  Object& data(std::string_view name, std::string_view bytes);
  Object& quantity(std::string_view name, const Word& number);
  Object& text(std::string_view name, std::string_view any);
  [[nodiscard]] std::string end() { return std::move(out_ += out_.empty() ? "{}" : "}"); }

 private:
  std::string out_;
};

class List {
 public:
  List& add(std::string_view json) {
    out_.append(out_.empty() ? "[" : ",").append(json);
    return *this;
  }
  [[nodiscard]] std::size_t bytes() const { return out_.size(); }
  [[nodiscard]] std::string end() { return std::move(out_ += out_.empty() ? "[]" : "]"); }

 private:
  std::string out_;
};

[[nodiscard]] inline std::string json_data(std::string_view bytes) { return '"' + hex_data(bytes) + '"'; }
[[nodiscard]] inline std::string json_quantity(const Word& number) {
  return '"' + hex_quantity(number) + '"';
}
[[nodiscard]] std::string json_text(std::string_view any);

}  // namespace quorate::api::ethereum
