// How a keyspace answers in DNS. The names and the defaults are those of Consul's dns_config.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "consul/model/authorizer.h"
#include "core/time.h"

namespace quorate::api::dns {

enum class Over : std::uint8_t { udp, tcp };

// Asks a node that has the catalog. `answered` is called once, and not from within; empty: no node answers.
using Answered = std::function<void(std::string_view response)>;
using Forward = std::function<void(std::string_view packet, Over over, Answered answered)>;

struct Settings {
  std::string domain = "consul";
  std::string datacenter = "dc1";
  std::string node = {};                              // this agent's name
  std::optional<models::consul::Caller> caller = {};  // whose rights DNS has; none: ACLs are off
  Duration node_ttl{};
  std::map<std::string, Duration> service_ttl = {};  // by name, by "prefix*", or for "*"
  bool only_passing = false;                         // instances that warn are left out too
  std::size_t udp_answer_limit = 3;                  // records in an answer of at most 512 bytes
  bool enable_truncate = false;                      // an answer that leaves records out says so (TC)
  std::function<bool()> may_answer = {};  // false: the catalog is older than one that was served before
};

}  // namespace quorate::api::dns
