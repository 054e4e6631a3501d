// Which seats a witness may have (docs/adr/0030-witnesses-and-near-reads.md). Its replicas vote and keep no
// state, so every majority of a keyspace must hold another node. The directory is small, and whole
// everywhere.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "cluster/atlas.h"

namespace quorate::cluster {

[[nodiscard]] inline bool is_witness(const NodeRow* node) {
  return node != nullptr && !node->machine.witness_of.empty();
}

[[nodiscard]] inline bool at_a_witness(const Atlas& atlas, NodeId seat) {
  return is_witness(atlas.node(atlas.node_of(seat)));
}

[[nodiscard]] inline bool follows(const NodeRow& node, const std::string& protocol) {
  return !is_witness(&node) || protocol.empty() || std::ranges::count(node.machine.witness_of, protocol) != 0;
}

[[nodiscard]] inline bool follows(const NodeRow& node, const KeyspaceRow& row) {
  return !is_witness(&node) || row.serial == directory_serial ||
         (!row.spec.needs_states && follows(node, row.spec.protocol) && follows(node, row.runs) &&
          follows(node, row.next_protocol));
}

[[nodiscard]] inline std::size_t most_witnesses(const KeyspaceRow& row, std::size_t replicas) {
  return row.serial == directory_serial ? most_nodes : (std::max<std::size_t>(replicas, 1) - 1) / 2;
}

// The active nodes that could hold one of so many replicas.
[[nodiscard]] inline std::size_t room_for(const Atlas& atlas, const KeyspaceRow& row, std::size_t replicas,
                                          NodeId without = {}) {
  std::size_t full = 0;
  std::size_t witnesses = 0;
  for (const auto& [id, node] : atlas.nodes()) {
    if (node.duty == Duty::active && id != without && follows(node, row))
      ++(is_witness(&node) ? witnesses : full);
  }
  return full + std::min(witnesses, most_witnesses(row, replicas));
}

// Without this seat, witnesses alone would vote.
[[nodiscard]] inline bool has_the_last_state(const Atlas& atlas, const KeyspaceRow& row, NodeId seat) {
  bool others = false;
  for (const Seat& each : row.seats) {
    if (each.stage != Stage::voting || each.id == seat) continue;
    if (!at_a_witness(atlas, each.id)) return false;
    others = true;
  }
  return others && row.serial != directory_serial && !at_a_witness(atlas, seat);
}

}  // namespace quorate::cluster
