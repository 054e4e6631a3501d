// A leader hands over when its chart has named a better one for a while. The more leaders there were lately,
// the longer that while, so the lead does not go back and forth.
#pragma once

#include <deque>
#include <optional>

#include "replica/common.h"
#include "replica/far/chart.h"
#include "replica/runner.h"

namespace quorate::replica {

class Placer {
 public:
  Placer(Common& common, Runner& runner) : common_(common), runner_(runner) {}

  [[nodiscard]] bool sees_new_leader(Instant now);
  void look(Env& env, const Chart& chart, bool burdened);  // at intervals, while this node leads

 private:
  void note_change(Instant now);
  [[nodiscard]] Duration wait_for(Move::Why why) const;
  [[nodiscard]] std::optional<Move> next_move(const Chart& chart) const;

  Common& common_;
  Runner& runner_;
  NodeId leader_;
  NodeId doubted_;                  // the leader before, or the last one that did not take over
  std::deque<Instant> changes_at_;  // of leaders, and its own attempts
  std::deque<Index> committed_;     // at the last looks
  std::optional<Instant> better_since_;
  Instant next_try_ = Instant::min();
};

}  // namespace quorate::replica
