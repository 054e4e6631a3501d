#include "consul/api/checks/url.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <vector>

#include <fmt/format.h>

namespace quorate::api::checks {
namespace {

constexpr auto npos = std::string_view::npos;

bool plain(char c, std::string_view also) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || also.find(c) != npos;
}

std::string escaped_but(std::string_view text, std::string_view kept) {
  std::string out;
  for (const char c : text) {
    out += plain(c, kept) ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return out;
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* digits = text.data() + i + 1;
    const bool coded = text[i] == '%' && i + 2 < text.size() &&
                       std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    out += coded ? static_cast<char>(byte) : text[i];
    if (coded) i += 2;
  }
  return out;
}

std::string target_of(std::string_view text) {
  const std::string target = escaped_but(text.substr(0, text.find('#')), "-._~!$&'()*+,;=:@/?%[]");
  return target.starts_with('/') ? target : "/" + target;
}

// RFC 3986 §5.2.4
std::string without_dots(std::string_view target) {
  const auto query = std::min(target.find('?'), target.size());
  std::string_view path = target.substr(0, query);
  std::vector<std::string_view> kept;
  while (!path.empty()) {
    const auto segment = path.substr(0, path.find('/', 1));
    path.remove_prefix(segment.size());
    if (segment == "/.." && !kept.empty()) kept.pop_back();
    if (segment != "/.." && segment != "/.") {
      kept.push_back(segment);
    } else if (path.empty()) {
      kept.emplace_back("/");
    }
  }
  std::string out;
  for (const auto segment : kept) out += segment;
  return out.append(target.substr(query));
}

}  // namespace

std::string escaped(std::string_view text) { return escaped_but(text, "-._~"); }

std::string Url::text() const { return (tls ? "https://" : "http://") + authority + target; }

std::expected<Place, std::string> parse_place(std::string_view text, std::uint16_t usual_port) {
  const bool brackets = text.starts_with('[');
  const auto end = brackets ? text.find(']') : std::min(text.find(':'), text.size());
  if (end == npos) return std::unexpected("its '[' is not closed");
  const auto host = brackets ? text.substr(1, end - 1) : text.substr(0, end);
  const auto rest = text.substr(brackets ? end + 1 : end);
  if (!std::ranges::all_of(host, [&](char c) { return plain(c, brackets ? ":.%-_" : ".-_"); }))
    return std::unexpected("its host is no name or address");
  Place place{host.empty() ? "127.0.0.1" : std::string(host), usual_port};
  if (rest.size() > 1 || (!rest.empty() && rest != ":")) {
    if (rest.find(':', 1) != npos) return std::unexpected("an IPv6 address needs brackets: [::1]:80");
    const auto read = std::from_chars(rest.data() + 1, rest.data() + rest.size(), place.port);
    if (rest[0] != ':' || read.ec != std::errc() || read.ptr != rest.data() + rest.size() || place.port == 0)
      return std::unexpected("its port is not a number from 1 to 65535");
  }
  if (place.port == 0) return std::unexpected("it has no port");
  return place;
}

std::expected<Url, std::string> parse_url(std::string_view text) {
  const auto scheme_end = text.find("://");
  std::string scheme(text.substr(0, scheme_end));
  for (char& c : scheme) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (scheme_end == npos || (scheme != "http" && scheme != "https"))
    return std::unexpected("it does not begin with http:// or https://");
  text.remove_prefix(scheme_end + 3);
  Url url;
  url.tls = scheme == "https";
  auto authority = text.substr(0, text.find_first_of("/?#"));
  url.target = target_of(text.substr(authority.size()));
  if (const auto at = authority.rfind('@'); at != npos) {
    url.login = unescaped(authority.substr(0, at));
    if (!url.login.contains(':')) url.login += ':';
    authority.remove_prefix(at + 1);
  }
  if (authority.empty()) return std::unexpected("it has no host");
  auto place = parse_place(authority, url.tls ? 443 : 80);
  if (!place) return std::unexpected(place.error());
  url.place = {unescaped(place->host), place->port};  // the zone of an IPv6 address: %25eth0
  if (url.place.host.contains('\0')) return std::unexpected("its host is no name or address");
  url.authority = authority;
  return url;
}

std::expected<Url, std::string> follow(const Url& from, std::string_view location) {
  location = location.substr(0, location.find('#'));
  if (location.starts_with("//")) return parse_url((from.tls ? "https:" : "http:") + std::string(location));
  if (const auto first = location.find_first_of(":/?"); first != npos && location[first] == ':')
    return parse_url(location);
  if (location.empty()) return from;
  const std::string path = from.target.substr(0, from.target.find('?'));
  const std::string base = location.starts_with('/')   ? ""
                           : location.starts_with('?') ? path
                                                       : path.substr(0, path.rfind('/') + 1);
  Url url = from;
  url.target = without_dots(target_of(base + std::string(location)));
  return url;
}

}  // namespace quorate::api::checks
