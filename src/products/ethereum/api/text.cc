#include "ethereum/api/text.h"

#include <algorithm>

#include <boost/json/serialize.hpp>

namespace quorate::api::ethereum {
namespace {

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const int lower = c | 0x20;
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

bool take_0x(std::string_view& text) {
  const bool has = text.starts_with("0x") || text.starts_with("0X");
  if (has) text.remove_prefix(2);
  return has;
}

}  // namespace

std::string hex_data(std::string_view bytes) {
  std::string text(2 + 2 * bytes.size(), '0');
  char* out = text.data() + 1;
  *out++ = 'x';
  for (const char byte : bytes) {
    *out++ = "0123456789abcdef"[byte >> 4 & 15];
    *out++ = "0123456789abcdef"[byte & 15];
  }
  return text;
}

std::string hex_quantity(const Word& number) {
  if (!number) return "0x0";
  std::string text = hex_data(number.trimmed());
  if (text[2] == '0') text.erase(2, 1);
  return text;
}

std::string decimal(Word number) {
  std::string text;
  do {
    text.push_back(static_cast<char>('0' + (number % 10).low()));
    number = number / 10;
  } while (number);
  std::ranges::reverse(text);
  return text;
}

std::string checksummed(const Address& address) {
  std::string text = hex_data(address.view());
  const std::string hash = hex_data(model::keccak(std::string_view(text).substr(2)).view());
  for (std::size_t i = 2; i < text.size(); ++i) {
    if (text[i] >= 'a' && hash[i] >= '8') text[i] = static_cast<char>(text[i] - 'a' + 'A');
  }
  return text;
}

std::optional<std::string> parse_data(std::string_view text) {
  take_0x(text);
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes(text.size() / 2, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    bytes[i] = static_cast<char>(high * 16 + low);
  }
  return bytes;
}

std::optional<Address> parse_address(std::string_view text) {
  const auto address = parse_fixed<Address>(text);
  const bool mixed = text.find_first_of("abcdef") != text.npos && text.find_first_of("ABCDEF") != text.npos;
  return address && (!mixed || text.ends_with(checksummed(*address).substr(2))) ? address : std::nullopt;
}

std::optional<Word> parse_quantity(std::string_view text) {
  const int base = take_0x(text) ? 16 : 10;
  if (text.empty() || text.size() > 100) return std::nullopt;
  const Word factor = static_cast<unsigned>(base), most = ~Word() / factor;
  Word number;
  for (const char c : text) {
    const int digit = hex_digit(c);
    if (digit < 0 || digit >= base || number > most) return std::nullopt;
    number = number * factor + static_cast<unsigned>(digit);
    if (number < static_cast<unsigned>(digit)) return std::nullopt;
  }
  return number;
}

std::string json_text(std::string_view any) { return boost::json::serialize(boost::json::string_view(any)); }

Object& Object::json(std::string_view name, std::string_view value) {
  out_.append(out_.empty() ? "{\"" : ",\"").append(name).append("\":").append(value);
  return *this;
}

Object& Object::data(std::string_view name, std::string_view bytes) { return json(name, json_data(bytes)); }
Object& Object::quantity(std::string_view name, const Word& number) {
  return json(name, json_quantity(number));
}
Object& Object::text(std::string_view name, std::string_view any) { return json(name, json_text(any)); }

}  // namespace quorate::api::ethereum
