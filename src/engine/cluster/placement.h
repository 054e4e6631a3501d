// Where seats go. A keyspace has its replicas in as many zones as it can, and the nodes have about equally
// many. Shards are weighed apart from other keyspaces: nodes have about equally many bytes of them, and lead
// about equally many. A node whose disk is nearly full gets no more seats. A keyspace whose leader is pinned
// keeps a replica at that node, or in that region.
//
// A move is two steps. First a seat is added. When that one votes, the keyspace has one too many, and its
// worst seat retires. So a move that gets stuck has cost nothing, and no step depends on the memory of an
// earlier one.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/atlas.h"
#include "cluster/commands.h"

namespace quorate::cluster {

struct Health {               // each of the first three sets holds the next one
  std::set<NodeId> unsure{};  // they get no seat
  std::set<NodeId> dead{};    // a seat that is joining there is given up
  std::set<NodeId> lost{};    // dead for so long that their seats are built again elsewhere
  std::set<NodeId> full{};    // their disks are nearly full; they keep their seats, and get no more
  std::map<NodeId, std::string> regions{};
  friend bool operator==(const Health&, const Health&) = default;
};

// The name of the node or the region that is to lead a keyspace; empty if there is none.
using LeaderPin = std::function<std::string(const Spec&)>;

// The nodes for a new keyspace. One that is to be avoided is taken only where there is no other. Witnesses
// are taken for what `row` lets them.
[[nodiscard]] std::vector<NodeId> place(const Atlas& atlas, std::size_t replicas,
                                        const std::set<NodeId>& avoid, const KeyspaceRow& row = {});

// Create::avoid for a new keyspace. Replicas of the directory call place(), and know nothing of disks and
// pins, so this list steers it.
[[nodiscard]] std::set<NodeId> nodes_to_avoid(const Atlas& atlas, const Health& health, const Spec& spec,
                                              const LeaderPin& pin);

// The next steps, at most one for a keyspace. None when all is as it should be, or all that can be is under
// way.
[[nodiscard]] std::vector<Move> plan(const Atlas& atlas, const Health& health, const LeaderPin& pin = {});

}  // namespace quorate::cluster
