// What a node's pool is told by whoever hosts it, and what it tells back.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/atlas.h"
#include "cluster/commands.h"
#include "cluster/messages.h"
#include "cluster/placement.h"
#include "cluster/traits.h"
#include "core/descriptor.h"
#include "core/dissemination.h"
#include "node/config.h"
#include "node/keyspace.h"

namespace quorate::cluster {

struct Config {
  NodeId self;
  Machine machine;
  // The replica of a keyspace, but for its seat and its first members. The same row must give the same model
  // and time-outs at every node.
  std::function<std::expected<node::KeyspaceConfig, std::string>(const KeyspaceRow&)> configure;
  std::vector<Adopt>
      files;  // the keyspaces of this node's configuration. The first one's members found the pool
  std::optional<Delta> seed;     // of a node that joins: what it was told then (admission.h)
  Descriptor directory;          // its protocol, the same at all nodes
  storage::RocksConfig storage;  // of the directory
  dissemination::Factory pulse;
  Duration rebuild_after = 5min;   // that a node has been dead; 0: never
  Duration sleep_after = 2s;       // that nothing has happened in a keyspace
  std::optional<Traits> traits{};  // of this node; none: it tells none
  LeaderPin leader_pin{};
  std::function<std::set<NodeId>()> full_nodes{};  // whose disks are nearly full
};

// No call comes from within a keyspace.
class Listener {
 public:
  Listener() = default;
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  virtual ~Listener() = default;

  virtual void changed() {}  // the atlas, or which replicas are open here
  // This replica is about to go. `done` says that nothing uses it any more.
  virtual void closing(node::Keyspace& /*keyspace*/, std::function<void()> done) { done(); }
  virtual void told(NodeId /*from*/, const Bytes& /*message*/) {}  // see Pool::tell
  virtual void link_lost(NodeId /*node*/) {}
  [[nodiscard]] virtual std::vector<Unapplied> unapplied() const { return {}; }  // for a survey
};

}  // namespace quorate::cluster
