// Hears what one keyspace does, for the dashboard. All calls are made on the keyspace's lane, and a probe
// must not ask anything of the keyspace.
#pragma once

#include <vector>

#include "core/bytes.h"
#include "core/effects.h"
#include "core/entry.h"
#include "replica/operations.h"

namespace quorate::node {

class Probe {
 public:
  Probe() = default;
  Probe(const Probe&) = delete;
  Probe& operator=(const Probe&) = delete;
  virtual ~Probe() = default;

  // It may put its own call around `done`, to take the time.
  virtual void proposing(const Bytes& command, replica::Done& done) = 0;
  virtual void reading(replica::ReadDone& done) = 0;
  virtual void leader_changed(NodeId leader, Epoch epoch) = 0;

  // These are called only while it records.
  virtual void sent(NodeId to, const Bytes& frame) = 0;
  virtual void received(NodeId from, const Bytes& frame) = 0;
  virtual void persisting(Ticket ticket, const std::vector<Write>& writes) = 0;
  virtual void persisted(Ticket upto) = 0;
  virtual void stepped() = 0;  // the replica has returned, and may be looked at

  bool records = false;
};

}  // namespace quorate::node
