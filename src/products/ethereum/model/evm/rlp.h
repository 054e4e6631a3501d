// Recursive Length Prefix, Ethereum's encoding. Each value has one spelling, and no other is read.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ethereum/model/evm/hashes.h"

namespace quorate::models::ethereum::rlp {

class Writer {
 public:
  Writer& bytes(std::string_view text);
  Writer& number(const Word& value) { return bytes(value.trimmed()); }
  Writer& list(const Writer& items);
  Writer& encoded(std::string_view item);
  [[nodiscard]] const std::string& items() const { return items_; }  // one behind the other
  [[nodiscard]] std::string as_list() const { return std::move(Writer().list(*this).items_); }

 private:
  void head(unsigned base, std::size_t size);
  std::string items_;
};

[[nodiscard]] std::size_t size_with_head(std::size_t payload);  // of a list, or of two bytes and more

// Takes items from the front. After the first that is not what was asked for, it gives only empty values, and
// `sound` is false. So a caller reads all and checks once.
class Reader {
 public:
  Reader(std::string_view items, bool& sound) : rest_(items), sound_(&sound) {}

  std::string_view bytes() { return take(false); }
  Reader list() { return {take(true), *sound_}; }
  Word word();
  std::uint64_t number();
  template <class Sized>
  Sized fixed() {
    const std::string_view text = bytes();
    require(text.size() == Sized::size);
    return Sized::of(text);
  }
  std::optional<Address> address_or_none();

  [[nodiscard]] bool more() const { return *sound_ && !rest_.empty(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  void end() { require(rest_.empty()); }
  bool require(bool holds) { return *sound_ = *sound_ && holds; }

 private:
  std::string_view take(bool list);

  std::string_view rest_;
  bool* sound_;
};

}  // namespace quorate::models::ethereum::rlp
