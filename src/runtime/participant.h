// What a node hosts. The node gives each participant a channel to its peers, timers, and a share of its log.
// A Keyspace is one kind. HostedProtocol is the kind for gossip, atomic commit, agreement and chains.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/bytes.h"
#include "core/entry.h"
#include "core/ids.h"

namespace quorate::runtime {

class Node;

// The node makes all calls on its reactor thread.
class Participant {
 public:
  Participant() = default;
  Participant(const Participant&) = delete;
  Participant& operator=(const Participant&) = delete;
  virtual ~Participant() = default;

  virtual void start() = 0;
  virtual void receive(NodeId from, const Bytes& frame) = 0;
  virtual void timer(TimerId id) = 0;
  virtual void persisted(Ticket upto) = 0;
  virtual bool turn() = 0;   // at the end of each turn; true if there is more to do at once
  virtual void close() = 0;  // may be called twice
};

// A participant that is not a keyspace. It may persist records only, no entries. It reaches the members of
// the node's keyspaces, or the cluster's first members if the node has no keyspace.
struct ParticipantConfig {
  std::string name;  // the same at every node, and not that of a keyspace
  std::function<std::unique_ptr<Participant>(Node& node, KeyspaceId id, Recovered recovered)> make;
};

}  // namespace quorate::runtime
