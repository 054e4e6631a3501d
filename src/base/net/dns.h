// Questions to the DNS. They block, so they are for a node's start, or for a thread of their own.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::net {

struct Service {  // an SRV record (RFC 2782)
  std::uint16_t priority = 0;
  std::uint16_t weight = 0;
  std::uint16_t port = 0;
  std::string target;  // without the last dot
  friend bool operator==(const Service&, const Service&) = default;
};

struct Dns {
  // "IPv4:PORT" of the only server to ask; no hosts file and no search list then. Empty: as the system does.
  std::string server;

  [[nodiscard]] static Dns usual();  // the system's, unless QUORATE_DNS_SERVER names a server

  // Neither gives an empty list: the error tells the name and the reason.
  // Those with the lowest priority first, then the heaviest, then by target and port.
  [[nodiscard]] std::expected<std::vector<Service>, std::string> services(const std::string& name) const;
  // IPv4 first. An IP literal stands for itself.
  [[nodiscard]] std::expected<std::vector<std::string>, std::string> addresses(const std::string& host) const;
};

// The usable SRV records in a server's answer, which may be any bytes.
[[nodiscard]] std::vector<Service> services_in(std::string_view answer);

}  // namespace quorate::net
