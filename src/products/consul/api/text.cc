#include "consul/api/text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <ctime>
#include <stdexcept>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include "core/go_duration.h"

namespace quorate::api::consul {
namespace {

// count / unit, with as many decimals as it takes.
std::string decimal(std::int64_t count, std::int64_t unit) {
  std::string fraction = std::to_string(unit + count % unit).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return std::to_string(count / unit) + (fraction.empty() ? "" : "." + fraction);
}

}  // namespace

std::optional<Duration> duration_in(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  const auto length = parse_go_duration(text);
  return length && negative ? std::optional(-*length) : length;
}

std::string duration_text(Duration duration) {
  if (duration <= 0s) return "0s";
  if (duration < 1us) return fmt::format("{}ns", duration.count());
  if (duration < 1ms) return decimal(duration.count(), 1000) + "µs";
  if (duration < 1s) return decimal(duration.count(), 1'000'000) + "ms";
  std::string text = duration >= 1h ? fmt::format("{}h", duration / 1h) : "";
  if (duration >= 1min) text += fmt::format("{}m", duration % 1h / 1min);
  return text + decimal(Duration(duration % 1min).count(), 1'000'000'000) + "s";
}

std::optional<Duration> time_in(std::string_view text) {
  const std::string whole(text);
  std::tm parts{};
  const char* rest = strptime(whole.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (rest == nullptr) return std::nullopt;
  Duration fraction{};
  if (*rest == '.') {
    for (Duration digit = 100ms; *++rest >= '0' && *rest <= '9'; digit /= 10)
      fraction += (*rest - '0') * digit;
  }
  std::tm zone{};
  rest = strptime(rest, "%z", &zone);
  if (rest == nullptr || *rest != '\0' || parts.tm_year > 300) return std::nullopt;
  if (parts.tm_year < 70) return Duration();
  return std::chrono::seconds(timegm(&parts) - zone.tm_gmtoff) + fraction;
}

std::string time_text(Duration since_1970) {
  const std::time_t seconds = since_1970 / 1s;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &parts);
  return text.data() + decimal(Duration(since_1970 % 1s).count(), 1'000'000'000).substr(1) + "Z";
}

Duration wall_time() { return std::chrono::system_clock::now().time_since_epoch(); }

std::optional<std::uint64_t> number_in(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::optional<bool> flag_in(std::string_view text) {
  for (const char* yes : {"1", "t", "T", "true", "True", "TRUE"}) {
    if (text == yes) return true;
  }
  for (const char* no : {"0", "f", "F", "false", "False", "FALSE"}) {
    if (text == no) return false;
  }
  return std::nullopt;
}

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');  // OpenSSL ends it with a zero
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  text.pop_back();
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string plain(text);
  std::erase_if(plain, [](char c) { return c == '\r' || c == '\n'; });
  const std::size_t padding = plain.size() - std::min(plain.find('='), plain.size());
  if (plain.size() % 4 != 0 || padding > 2 || (padding != 0 && plain.back() != '=')) return std::nullopt;
  std::string bytes(plain.size() / 4 * 3, '\0');
  const int made =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(plain.data()), static_cast<int>(plain.size()));
  if (made != std::ssize(bytes)) return std::nullopt;
  bytes.resize(bytes.size() - padding);
  return bytes;
}

bool is_uuid(std::string_view text) {
  return std::ranges::equal(
      text, std::string_view("xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"),
      [](unsigned char c, char form) { return form == '-' ? c == '-' : std::isxdigit(c) != 0; });
}

std::string uuid_of(std::uint64_t high, std::uint64_t low) {
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", high >> 32U, high >> 16U & 0xffffU,
                     high & 0xffffU, low >> 48U, low & 0xffff'ffff'ffffU);
}

std::string random_uuid() {
  std::array<std::uint64_t, 2> drawn{};
  if (RAND_bytes(reinterpret_cast<unsigned char*>(drawn.data()), sizeof drawn) != 1)
    throw std::runtime_error("the system gives no random numbers");
  return uuid_of(drawn[0], drawn[1]);
}

int ip_version(const std::string& text) {
  in6_addr address{};
  if (inet_pton(AF_INET, text.c_str(), &address) == 1) return 4;
  return inet_pton(AF_INET6, text.c_str(), &address) == 1 ? 6 : 0;
}

bool is_plain_name(std::string_view text) {
  const auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  return !text.empty() && std::ranges::all_of(text, plain);
}

}  // namespace quorate::api::consul
