#include "ethereum/model/evm/rlp.h"

namespace quorate::models::ethereum::rlp {
namespace {

constexpr unsigned of_bytes = 0x80;
constexpr unsigned of_list = 0xc0;
constexpr std::size_t longest_short = 55;

bool stands_for_itself(std::string_view text) {
  return text.size() == 1 && static_cast<unsigned char>(text[0]) < of_bytes;
}

}  // namespace

void Writer::head(unsigned base, std::size_t size) {
  if (size <= longest_short) return items_.push_back(static_cast<char>(base + size));
  const std::string length = Word(size).trimmed();
  items_.push_back(static_cast<char>(base + longest_short + length.size()));
  items_ += length;
}

Writer& Writer::bytes(std::string_view text) {
  if (!stands_for_itself(text)) head(of_bytes, text.size());
  return encoded(text);
}

Writer& Writer::list(const Writer& items) {
  head(of_list, items.items_.size());
  return encoded(items.items_);
}

Writer& Writer::encoded(std::string_view item) {
  items_ += item;
  return *this;
}

std::size_t size_with_head(std::size_t payload) {
  return payload + 1 + (payload <= longest_short ? 0 : Word(payload).trimmed().size());
}

std::string_view Reader::take(bool list) {
  if (!require(!rest_.empty())) return {};
  const unsigned first = static_cast<unsigned char>(rest_[0]);
  if (!require((first >= of_list) == list)) return {};
  std::size_t head = 0, size = 1;
  if (first >= of_bytes) {
    head = 1;
    size = first - (list ? of_list : of_bytes);
  }
  if (size > longest_short) {
    head += size - longest_short;
    if (!require(head <= rest_.size() && rest_[1] != 0)) return {};
    size = Word::of(rest_.substr(1, head - 1)).low();
    if (!require(size > longest_short)) return {};
  }
  if (!require(size <= rest_.size() - head)) return {};
  const std::string_view payload = rest_.substr(head, size);
  if (!require(list || head == 0 || !stands_for_itself(payload))) return {};
  rest_.remove_prefix(head + size);
  return payload;
}

Word Reader::word() {
  const std::string_view text = bytes();
  return require(text.size() <= 32 && !text.starts_with('\0')) ? Word::of(text) : Word();
}

std::uint64_t Reader::number() {
  const Word value = word();
  return require(value.small()) ? value.low() : 0;
}

std::optional<Address> Reader::address_or_none() {
  const std::string_view text = bytes();
  if (text.empty() || !require(text.size() == Address::size)) return std::nullopt;
  return Address::of(text);
}

}  // namespace quorate::models::ethereum::rlp
