// Where seats go. A keyspace has its replicas in as many zones as it can, and the nodes have about equally
// many. Shards are weighed apart from other keyspaces: nodes have about equally many bytes of them, and lead
// about equally many.
//
// A move is two steps. First a seat is added. When that one votes, the keyspace has one too many, and its
// worst seat retires. So a move that gets stuck has cost nothing, and no step depends on the memory of an
// earlier one.
#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "cluster/atlas.h"
#include "cluster/commands.h"

namespace quorate::cluster {

struct Health {               // each set holds the next one
  std::set<NodeId> unsure{};  // they get no seat
  std::set<NodeId> dead{};    // a seat that is joining there is given up
  std::set<NodeId> lost{};    // dead for so long that their seats are built again elsewhere
  friend bool operator==(const Health&, const Health&) = default;
};

// The nodes for a new keyspace. One that is to be avoided is taken only where there is no other. Witnesses
// are taken for what `row` lets them.
[[nodiscard]] std::vector<NodeId> place(const Atlas& atlas, std::size_t replicas,
                                        const std::set<NodeId>& avoid, const KeyspaceRow& row = {});

// The next steps, at most one for a keyspace. None when all is as it should be, or all that can be is under
// way.
[[nodiscard]] std::vector<Move> plan(const Atlas& atlas, const Health& health);

}  // namespace quorate::cluster
