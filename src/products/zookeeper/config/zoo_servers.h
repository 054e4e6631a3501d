// The members of a ZooKeeper ensemble, as its configuration lists them.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "net/address.h"

namespace quorate::server {

// host:port:election port[:role][;[address:]client port], with IPv6 addresses in brackets.
struct ZooServer {
  net::Address peer;
  std::uint16_t election_port = 0;  // not needed here
  bool observer = false;
  bool has_more = false;  // addresses, of which only the first is taken
  std::optional<net::Address> client;
};

[[nodiscard]] std::expected<ZooServer, std::string> parse_zoo_server(std::string_view text);
[[nodiscard]] std::string to_string(const ZooServer& server);  // in full, as /zookeeper/config has it

}  // namespace quorate::server
