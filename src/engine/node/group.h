// What a node hosts. The node gives each group a channel to its peers, timers, and a share of its log.
// A Keyspace is one kind. Hosted is the kind for gossip, atomic commit, agreement and chains.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/bytes.h"
#include "core/entry.h"
#include "core/ids.h"

namespace quorate::node {

class Node;

// The node makes all calls, one at a time.
class Group {
 public:
  Group() = default;
  Group(const Group&) = delete;
  Group& operator=(const Group&) = delete;
  virtual ~Group() = default;

  virtual void start() = 0;
  virtual void receive(NodeId from, const Bytes& frame) = 0;
  virtual void timer(TimerId id) = 0;
  virtual void persisted(Ticket upto) = 0;
  virtual bool turn() = 0;   // at the end of each turn; true if there is more to do at once
  virtual void close() = 0;  // may be called twice
};

// A group that is not a keyspace. Only its records outlive the repair of a log. It reaches the members of the
// node's keyspaces, or the cluster's first members if the node has no keyspace.
struct GroupConfig {
  std::string name;  // the same at every node, and not that of a keyspace
  std::function<std::unique_ptr<Group>(Node& node, KeyspaceId id, Recovered recovered)> make;
};

}  // namespace quorate::node
