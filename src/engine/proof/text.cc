#include "proof/text.h"

#include <algorithm>
#include <charconv>

#include <boost/algorithm/hex.hpp>
#include <openssl/evp.h>

namespace quorate::proof {

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');  // OpenSSL also writes the string's own last zero
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  return text;
}

// OpenSSL counts the padding as bytes, and takes more than one spelling.
std::optional<std::string> from_base64(std::string_view text) {
  if (text.empty()) return std::string();
  if (text.size() % 4 != 0 || text.size() > INT32_MAX) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size())) < 0)
    return std::nullopt;
  bytes.resize(bytes.size() - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
  if (to_base64(bytes) != text) return std::nullopt;
  return bytes;
}

std::string in_hex(std::string_view bytes) { return boost::algorithm::hex_lower(std::string(bytes)); }

std::optional<std::uint64_t> from_decimal(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  if (number > INT64_MAX || std::to_string(number) != text) return std::nullopt;
  return number;
}

std::string big_endian(std::uint64_t number, std::size_t bytes) {
  std::string out(bytes, '\0');
  for (auto byte = out.rbegin(); byte != out.rend(); ++byte, number >>= 8U) *byte = static_cast<char>(number);
  return out;
}

std::uint64_t from_big_endian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

std::optional<std::string_view> take_line(std::string_view& text) {
  const auto end = text.find('\n');
  if (end == std::string_view::npos) return std::nullopt;
  const auto line = text.substr(0, end);
  text.remove_prefix(end + 1);
  return line;
}

std::optional<std::string_view> take_field(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word) || !text.substr(word.size()).starts_with(' ')) return std::nullopt;
  const auto line = take_line(text);
  if (!line) return std::nullopt;
  return line->substr(word.size() + 1);
}

std::string path_text(const Path& path) {
  std::string text;
  for (const Hash& hash : path) text += to_base64(view(hash)) + "\n";
  return text;
}

std::optional<Path> take_path(std::string_view& text) {
  Path path;
  while (!text.empty()) {
    const auto line = take_line(text);
    if (!line) return std::nullopt;
    if (line->empty()) break;
    const auto hash = to_hash(from_base64(*line).value_or(""));
    if (!hash) return std::nullopt;
    path.push_back(*hash);
  }
  return path;
}

std::string_view take_part(std::string_view& text) {
  const auto end = text.find("\n" + std::string(divider));
  const auto part = end == std::string_view::npos ? text : text.substr(0, end + 1);
  text.remove_prefix(std::min(text.size(), part.size() + divider.size()));
  return part;
}

std::string tidied(std::string_view file) {
  if (file.starts_with("\xef\xbb\xbf")) file.remove_prefix(3);
  const std::string ended = std::string(file) + "\n";
  std::string_view rest = ended;
  std::string text;
  while (const auto line = take_line(rest)) {
    const auto first = line->find_first_not_of(" \t\r");
    if (first != std::string_view::npos)
      text += line->substr(first, line->find_last_not_of(" \t\r") + 1 - first);
    if (!text.empty()) text += '\n';
  }
  while (text.ends_with("\n\n")) text.pop_back();
  return text;
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t longest = 200;
  std::string shown(text.substr(0, std::min(text.find('\n'), longest)));
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

}  // namespace quorate::proof
