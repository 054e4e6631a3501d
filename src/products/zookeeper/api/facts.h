// What only the node knows, for the four-letter words and the AdminServer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/durations.h"
#include "zookeeper/api/counts.h"

namespace quorate::api::zookeeper {

struct ServerFacts {  // of a line of /zookeeper/config
  std::uint64_t number = 0;
  std::string host = {};
  std::uint16_t quorum_port = 0;
  std::uint16_t election_port = 0;
  std::string client_address = {};  // empty: the line has none
  bool observer = false;
  bool votes = false;      // a new participant does not, until it has caught up
  bool connected = false;  // to this server
};

struct NodeFacts {
  std::uint64_t number = 0;  // `myid`
  std::vector<ServerFacts> servers = {};
  bool catching_up = false;
  std::uint64_t data_bytes = 0;  // on disk; where both are in one directory, each is the sum
  std::uint64_t log_bytes = 0;
  Durations snapshots = {};    // flushes of the state
  std::size_t handshakes = 0;  // of TLS, under way
  std::uint64_t failed_handshakes = 0;
  std::uint64_t sent = 0;  // whole states, to other servers
  Summary sending = {};    // how many were under way when each began

  [[nodiscard]] const char* phase() const { return catching_up ? "synchronization" : "broadcast"; }  // of ZAB
  [[nodiscard]] const ServerFacts* server(std::uint64_t which) const {
    const auto found = std::ranges::find(servers, which, &ServerFacts::number);
    return found == servers.end() ? nullptr : &*found;
  }
};

}  // namespace quorate::api::zookeeper
