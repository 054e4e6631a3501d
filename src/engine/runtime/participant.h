// A group (node/group.h) of the user's own, on a real node.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "node/group.h"

namespace quorate::runtime {

class Node;

using Participant = node::Group;

// A participant that is not a keyspace. It may persist records only, no entries. It reaches the members of
// the node's keyspaces, or the cluster's first members if the node has no keyspace.
struct ParticipantConfig {
  std::string name;  // the same at every node, and not that of a keyspace
  std::function<std::unique_ptr<Participant>(Node& node, KeyspaceId id, Recovered recovered)> make;
};

}  // namespace quorate::runtime
