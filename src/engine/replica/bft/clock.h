// A voter's part in the council's clock (council.h): it tells how long each round has lasted.
//
// A round costs each member several syncs. While the model has nothing due, it lasts as long as a round can
// count. That is a second, or for a clock that may rest half the time until something is due. So an outage
// that falls into a rest leaves a lease half of its time. Another voter's reading ends a rest, and so does a
// read, since it may ask how much time is left.
#pragma once

#include <cstdint>
#include <optional>

#include "replica/commands.h"
#include "replica/common.h"

namespace quorate::replica {

class Clock {
 public:
  static constexpr TimerId timer{(3ULL << 62U) + 6};

  Clock(Common& common, Commands& commands) : common_(common), commands_(commands) {}

  void begin_round(const Env& env);
  void applied(const Env& env);
  void read(const Env& env);  // at `timer`
  // Reads are waiting. True while they should, for the round to close; that is one interval at most.
  [[nodiscard]] bool holds_reads(const Env& env);

 private:
  [[nodiscard]] bool rests(Instant now) const;
  [[nodiscard]] bool wishes_to_rest(Duration elapsed) const;

  Common& common_;
  Commands& commands_;
  std::uint64_t round_ = 0;
  Instant round_began_;
  Duration longest_{};  // that this round counts
  bool woken_ = false;
  Instant holds_until_;
  bool reading_ = false;  // is under way
};

}  // namespace quorate::replica
