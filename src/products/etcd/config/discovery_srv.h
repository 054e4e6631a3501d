// etcd's --discovery-srv: the first members of a cluster, from SRV records.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "net/address.h"
#include "net/dns.h"

namespace quorate::server {

struct SrvQuestion {
  std::string domain;                    // --discovery-srv
  std::string service_name;              // --discovery-srv-name
  std::string name;                      // of this member
  std::vector<net::Address> advertised;  // its peer URLs
};

struct Discovered {
  std::string initial_cluster;  // as that flag is written
  std::string peer_urls;        // of this member, as the records and so all others know them
  std::vector<std::string> warnings;
};

// Asks for _etcd-server-ssl._tcp.DOMAIN (https) and _etcd-server._tcp.DOMAIN (http). The record that leads to
// an advertised address is this member. The others are called 0, 1, ... until they publish their names.
// Blocks.
[[nodiscard]] std::expected<Discovered, std::string> discover_members(const SrvQuestion& question,
                                                                      const net::Dns& dns);

}  // namespace quorate::server
