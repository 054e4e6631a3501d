#include "client/endpoint.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "net/address.h"

namespace quorate::client {

std::string Endpoint::authority() const {
  if (!path.empty()) return path;
  return host.find(':') == std::string::npos ? host + ":" + port : "[" + host + "]:" + port;
}

std::expected<Endpoint, std::string> parse_endpoint(std::string_view text) {
  const auto wrong = [&](std::string_view why) {
    return std::unexpected("bad endpoint \"" + std::string(text) + "\": " + std::string(why) +
                           "; expected HOST:PORT, for example 127.0.0.1:2379");
  };
  // As with etcd's clients, "unix" leaves TLS to the other options.
  if (const auto socket = net::parse_own_address(text); socket && !socket->path.empty()) {
    const auto secure = socket->tls ? Endpoint::Scheme::https : Endpoint::Scheme::none;
    return Endpoint{socket->host, "0", std::string(text), secure, nullptr, socket->path};
  }
  std::string_view rest = text;
  auto scheme = Endpoint::Scheme::none;
  const auto take = [&rest](std::string_view prefix) {
    const bool there = std::ranges::equal(rest.substr(0, prefix.size()), prefix, {}, [](char c) {
      return static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    });
    if (there) rest.remove_prefix(prefix.size());
    return there;
  };
  if (take("https://")) {
    scheme = Endpoint::Scheme::https;
  } else if (take("http://")) {
    scheme = Endpoint::Scheme::http;
  }
  if (rest.ends_with("/")) rest.remove_suffix(1);
  const auto colon = rest.rfind(':');
  if (colon == std::string_view::npos) return wrong("no port");
  std::string_view host = rest.substr(0, colon);
  const std::string_view port = rest.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return wrong("an IPv6 address stands in brackets");
  }
  if (host.empty()) return wrong("no host");
  unsigned number = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (error != std::errc() || end != port.data() + port.size() || number == 0 || number > 65535) {
    return wrong("the port is not a number from 1 to 65535");
  }
  return Endpoint{std::string(host), std::string(port), std::string(text), scheme};
}

std::expected<std::vector<Endpoint>, std::string> parse_endpoints(std::string_view text) {
  std::vector<Endpoint> endpoints;
  constexpr std::string_view between = ", \t\r\n";
  while (text.remove_prefix(std::min(text.find_first_not_of(between), text.size())), !text.empty()) {
    const auto word = text.substr(0, text.find_first_of(between));
    auto one = parse_endpoint(word);
    if (!one) return std::unexpected(std::move(one.error()));
    endpoints.push_back(std::move(*one));
    text.remove_prefix(word.size());
  }
  if (endpoints.empty()) return std::unexpected("no endpoint given; expected HOST:PORT[,HOST:PORT...]");
  return endpoints;
}

}  // namespace quorate::client
