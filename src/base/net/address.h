// Where a node is reached: "host:port", or the URL forms etcd uses for peers and clients.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::net {

struct Address {
  std::string host;  // a name or an IP literal; IPv6 without brackets
  std::uint16_t port = 0;
  bool tls = false;  // the URL said https, or unixs
  // Of a Unix socket. `host` is then what a certificate must name: the file's name, without any ":port".
  std::string path{};
  std::string ip{};  // which of the addresses of `host` to dial; empty: any
  friend bool operator==(const Address&, const Address&) = default;
};

// Accepts "host:port", "[v6]:port", "http://host:port" and "https://host:port"; the error says what is wrong
// with the text and how it should look.
[[nodiscard]] std::expected<Address, std::string> parse_address(std::string_view text);

// An address that a node listens on, or tells of itself. It may also have port 0, or be a Unix socket:
// "unix://relative", "unix:///absolute" or "unix:path", and with "unixs" for TLS.
[[nodiscard]] std::expected<Address, std::string> parse_own_address(std::string_view text);

// The same for peers, who can not use a Unix socket.
[[nodiscard]] std::expected<Address, std::string> parse_own_peer_address(std::string_view text);

[[nodiscard]] inline bool wants_any_port(const Address& address) {
  return address.port == 0 && address.path.empty();
}

[[nodiscard]] std::string to_string(const Address& address);  // "host:port", "[v6]:port", or the path
[[nodiscard]] std::string to_url(const Address& address);     // "http://host:port", "unix://path"

// Whether one of them is the same address, however it is written.
[[nodiscard]] bool share_an_url(const std::vector<std::string>& a, const std::vector<std::string>& b);

}  // namespace quorate::net
