// What a node needs of the pool that it is in (src/engine/cluster).
//
// A keyspace of the configuration has nodes as its members. A pool gives a keyspace *seats* instead. A seat
// is one replica at one node. It has a member id, a log and a state of its own, and is used once. So a
// keyspace can leave a node and come back, although a member that was removed never returns.
#pragma once

#include <string>

#include "core/bytes.h"
#include "core/ids.h"
#include "node/io.h"

namespace quorate::node {

class Keyspace;

// Calls come from within keyspaces: they must not open or remove one.
class Seating {
 public:
  Seating() = default;
  Seating(const Seating&) = delete;
  Seating& operator=(const Seating&) = delete;
  virtual ~Seating() = default;

  [[nodiscard]] virtual bool is_seat(NodeId member) const = 0;
  [[nodiscard]] virtual NodeId node_of(NodeId member) const = 0;  // none if that is not known here yet
  [[nodiscard]] virtual Io::Addresses nodes() const = 0;
  [[nodiscard]] virtual std::string key_of(NodeId node) const = 0;  // empty if none is known

  virtual void carry(const Keyspace& from, NodeId to, Bytes frame) = 0;  // where either end is a seat
  virtual void changed(Keyspace& keyspace) = 0;                          // its leader, members or protocol
  virtual void woke(Keyspace& keyspace) = 0;
  [[nodiscard]] virtual bool failed(Keyspace& keyspace) = 0;  // it has stopped; true if the node goes on
  virtual void link_lost(NodeId node) = 0;
};

}  // namespace quorate::node
