// Members that missed the end of a generation. Whoever hears of a later one than its own asks for the rest of
// the entries of its own, and goes on from there as the others did: docs/adr/0011-generations.md.
#pragma once

#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/snapshots.h"

namespace quorate::replica {

class CatchingUp {
 public:
  CatchingUp(Common& common, Snapshots& snapshots) : common_(common), snapshots_(snapshots) {}

  struct Early {  // said in a later generation, before this node was in it
    NodeId from;
    ProtocolFrame frame;
  };
  void keep(const Env& env, Early early);
  [[nodiscard]] std::deque<Early> take_early() { return std::exchange(early_, {}); }

  void on_frame(const Env& env, NodeId from, const GenerationBegun& frame);
  void on_frame(const Env& env, NodeId from, const AskRest& frame);
  // The rest is here: committed, whatever this node's protocol knows of it.
  std::optional<replicated_log::Committed> on_frame(const Env& env, NodeId from, Rest&& frame);
  [[nodiscard]] std::vector<Entry> take_rest() { return std::exchange(rest_, {}); }

 private:
  void heard_of_later(const Env& env, NodeId from);
  [[nodiscard]] Index sure_of() const;  // everything up to there is committed, and here

  Common& common_;
  Snapshots& snapshots_;
  std::vector<Entry> rest_;  // of this generation, from who is in a later one
  Instant asked_at_ = Instant::min() + 1h;
  std::deque<Early> early_;
};

}  // namespace quorate::replica
