// Time as the log tells it, for whatever a model lets end by itself (docs/adr/0004-log-time.md). A command
// says what the clock of its proposer showed; every replica counts the same of it.
#pragma once

#include <algorithm>
#include <cstdint>

#include <boost/describe.hpp>

#include "core/time.h"
#include "models/model.h"

namespace quorate::models {

inline constexpr Duration longest_tick = 1s;  // a tick counts no more: nobody could commit for longer

// An agreed clock that shows this or more may rest, and so its ticks count whole. It jumps here once.
inline constexpr Duration resting_era{std::int64_t{1} << 60};

struct Tick {
  ClockReading now;
  std::uint64_t behind = 0;  // ticks that counted, and that its proposer had applied when it read its clock
};
BOOST_DESCRIBE_STRUCT(Tick, (), (now, behind))

// What passed between two readings. Those of two clocks have nothing in common.
[[nodiscard]] inline Duration passed(const ClockReading& before, const ClockReading& now) {
  if (now.node != before.node || now.incarnation != before.incarnation) return {};
  const bool rests = now.node.none() && now.shown >= resting_era;
  return std::clamp(now.shown - before.shown, Duration::zero(), rests ? Duration::max() : longest_tick);
}

// `state` keeps `log_time`, `ticks` that counted, and `last_tick`. False: this one does not count, since
// another one stands between it and what its proposer knew.
template <class State>
bool advance(State& state, const Tick& tick) {
  if (tick.behind != state.ticks) return false;
  state.log_time += passed(state.last_tick, tick.now);
  state.last_tick = tick.now;
  ++state.ticks;
  return true;
}

// The same with Place::agreed_time. Where there is one, the tick only tells when to look at it.
template <class State>
bool advance(State& state, const Tick& tick, const std::optional<Duration>& agreed) {
  if (!agreed) return advance(state, tick);
  const ClockReading now{.node = {}, .incarnation = *agreed < resting_era ? 1U : 2U, .shown = *agreed};
  return now != state.last_tick && advance(state, Tick{now, state.ticks});
}

}  // namespace quorate::models
