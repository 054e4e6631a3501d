// The file `last-stop` records how far each keyspace had applied its log when the node last stopped cleanly.
// A restarted replica that has reached that index can serve at once. After a crash nobody knows what clients
// have seen, so the replica must first ask a quorum (node::Keyspace::replayed).
#pragma once

#include <map>
#include <string>

#include "core/ids.h"

namespace quorate::runtime {

struct LastStop {
  ClusterId cluster;
  std::uint64_t incarnation = 0;  // of the process that stopped
  std::map<KeyspaceId, Index> applied;
};

// The file is not synced, and a failure is ignored: a lost or torn file only makes the stop count as a crash.
void save_last_stop(const std::string& directory, const LastStop& stop);

// Returns nothing unless the file is whole and was written by that incarnation of a node of that cluster.
[[nodiscard]] std::map<KeyspaceId, Index> applied_at_last_stop(const std::string& directory,
                                                               ClusterId cluster, std::uint64_t incarnation);

}  // namespace quorate::runtime
