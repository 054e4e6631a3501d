// Rounds tell what every member has, without a clock. A member is *done* with a round when its earlier
// requests have ended, its hints are delivered, and it has made a pass of anti-entropy to every other. The
// next round begins when all are done. So rounds stand still while a member is away, for however long.
//
// Tombstones and expired keys are collected some rounds later. A new layout is reached, and a member that has
// lost its data is whole again, some rounds later too. Where nothing waits for them, there are no rounds.
#pragma once

#include <cstdint>
#include <deque>

#include "redis/ring/anti_entropy.h"
#include "redis/ring/handoff.h"

namespace quorate::eventual {

class Rounds {
 public:
  Rounds(Site& site, const Peers& peers, const Coordinator& coordinator, AntiEntropy& anti_entropy,
         Handoff& handoff);

  void follow_charter();
  // Of another member. False: its frame is too old to be taken, or this member does not know the round yet.
  [[nodiscard]] bool hear(const Status& status);
  void tend();
  [[nodiscard]] bool sweep();  // some of what is due; true if there may be more

  [[nodiscard]] bool next_layout_has_all() const;

 private:
  void enter(Round round);
  void begin_term();
  [[nodiscard]] bool wanted() const;
  [[nodiscard]] std::int64_t slowest_clock() const;

  Site* site_;
  const Peers* peers_;
  const Coordinator* coordinator_;
  AntiEntropy* anti_entropy_;
  Handoff* handoff_;
  Mark term_begun_ = 0;
  Instant entered_at_;
  Round first_round_ = 0;            // of this process
  Round charter_round_ = 0;          // in which it took its charter
  std::deque<std::int64_t> clocks_;  // the slowest, when each of the last rounds began
};

}  // namespace quorate::eventual
