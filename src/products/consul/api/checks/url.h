// Where a check goes: URLs (RFC 3986), and "host:port".
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace quorate::api::checks {

struct Place {
  std::string host;  // IPv6 without brackets
  std::uint16_t port = 0;
};

struct Url {
  bool tls = false;
  Place place;
  std::string authority;  // for the Host field
  std::string login;      // "user:password", decoded; empty: none
  std::string target;     // path and query, fit for a request line

  [[nodiscard]] std::string text() const;  // without the login
};

// An empty host is this machine, as in Go. `usual_port` 0: the text must have a port.
[[nodiscard]] std::expected<Place, std::string> parse_place(std::string_view text,
                                                            std::uint16_t usual_port = 0);
[[nodiscard]] std::expected<Url, std::string> parse_url(std::string_view text);
// Where the Location of a redirect leads.
[[nodiscard]] std::expected<Url, std::string> follow(const Url& from, std::string_view location);
// Text as one segment of a path, or as a value of a query.
[[nodiscard]] std::string escaped(std::string_view text);

}  // namespace quorate::api::checks
