// Writes down what one replica does, until it is asked for its tape or that is full.
#pragma once

#include <vector>

#include "dashboard/subject.h"
#include "dashboard/tape.h"
#include "node/keyspace.h"

namespace quorate::server {

[[nodiscard]] dashboard::WallTime wall_time();

class Recorder {
 public:
  Recorder(node::Keyspace& keyspace, dashboard::Subject::KeysOf keys_of);

  // As node::Probe has them.
  void message(dashboard::Take::Kind kind, NodeId peer, const Bytes& frame);
  void persisting(Ticket ticket, const std::vector<Write>& writes);
  void persisted(Ticket upto);
  void leader_changed(NodeId leader, Epoch epoch);
  void stepped();

  [[nodiscard]] dashboard::Tape finish();

 private:
  bool add(dashboard::Take take, std::size_t work = 0);  // false: it is full
  void append(const Entry& entry);
  [[nodiscard]] std::string words_of(const Bytes& frame) const;

  node::Keyspace& keyspace_;
  dashboard::Subject::KeysOf keys_of_;
  Instant begun_;
  dashboard::Tape tape_;
  std::vector<std::pair<std::size_t, Bytes>> unexplained_;  // takes of this step, with their frames
  std::string state_;
  Index applied_;
  std::size_t work_ = 0;
};

}  // namespace quorate::server
