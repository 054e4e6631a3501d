// What a node finds at its start: the log, and for each keyspace a state that the log goes on from.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "node/config.h"
#include "node/stateful.h"
#include "node/store.h"
#include "node/tap.h"

namespace quorate::node {

struct Found {
  struct State {
    std::unique_ptr<storage::EngineHome> home;
    std::unique_ptr<storage::Engine> live;
  };
  std::map<KeyspaceId, Recovered> log;
  std::map<KeyspaceId, State> states;
  std::set<KeyspaceId> spent;  // by Config::spent, and something of them is still there
  std::map<KeyspaceId, Opened> stateful;
  std::set<KeyspaceId> accompanied;  // something of a companion of these is there
};

// Refuses data that does not fit the configuration, and repairs what can be repaired. A keyspace whose
// protocol counts only `at_first` is given the protocol of its data.
[[nodiscard]] std::expected<Found, std::string> recover(Config& config, Store& store, Tap& tap);

// Gives up the log, and the states that are lost, for what the other members have. `lost` has the members of
// those keyspaces as the log tells them.
using Lost = std::map<KeyspaceId, Membership>;
[[nodiscard]] std::expected<void, std::string> repair(Config& config, Store& store, Tap& tap,
                                                      const std::string& damage, const Lost& lost);

}  // namespace quorate::node
