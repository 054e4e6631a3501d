// Writes down what one replica does, until it is asked for its tape or that is full.
#pragma once

#include <vector>

#include "dashboard/subject.h"
#include "node/keyspace.h"
#include "observatory/reel.h"

namespace quorate::server {

class Recorder {
 public:
  Recorder(node::Keyspace& keyspace, dashboard::Subject::KeysOf keys_of);

  // As node::Probe has them.
  void message(dashboard::Take::Kind kind, NodeId peer, const Bytes& frame);
  void persisting(Ticket ticket, const std::vector<Write>& writes);
  void persisted(Ticket upto);
  void leader_changed(NodeId leader, Epoch epoch);
  void stepped();

  [[nodiscard]] dashboard::Tape finish() { return reel_.finish(); }

 private:
  void append(const Entry& entry);
  [[nodiscard]] std::string words_of(const Bytes& frame) const;

  node::Keyspace& keyspace_;
  dashboard::Subject::KeysOf keys_of_;
  Reel reel_;
  std::vector<std::pair<dashboard::Take*, Bytes>> unexplained_;  // takes of this step, with their frames
};

}  // namespace quorate::server
