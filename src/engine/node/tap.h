// What a node tells of itself. The runtime writes the words to its log. The simulator's judges and traces
// take the events. A tap only listens: it must not ask anything of the node from within a call.
#pragma once

#include <cstdint>
#include <string>

#include "core/entry.h"
#include "core/ids.h"
#include "core/membership.h"

namespace quorate::node {

class Keyspace;

class Tap {
 public:
  enum class Level : std::uint8_t { info, warning, error, critical };

  Tap() = default;
  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;
  virtual ~Tap() = default;

  virtual void say(Level /*level*/, const std::string& /*words*/) {}  // for operators
  virtual void halts(const std::string& /*reason*/) {}

  // A keyspace is about to be made from this, and from a state that holds the entries up to `applied`.
  virtual void recovered(KeyspaceId /*keyspace*/, const Recovered& /*log*/, Index /*applied*/) {}
  virtual void opened(Keyspace& /*keyspace*/) {}   // and not started yet
  virtual void erased(KeyspaceId /*keyspace*/) {}  // with its log and its state
  virtual void leader_changed(KeyspaceId /*keyspace*/, NodeId /*leader*/, Epoch /*epoch*/) {}
  virtual void membership_changed(KeyspaceId /*keyspace*/, const Membership& /*membership*/) {}
  virtual void generation_changed(KeyspaceId /*keyspace*/) {}
};

}  // namespace quorate::node
