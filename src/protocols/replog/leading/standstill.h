// A tick that comes late tells that a node stood still. It heard nobody meanwhile, and its disk may have
// stood still with it. That time is held against neither: once for each silence, or who is always late would
// never be given up. A lease rests on when its round was sent, and runs out as ever.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "core/time.h"

namespace quorate::leading {

// For how long the node stood still, if the tick that was `due` is more than a heartbeat late.
[[nodiscard]] inline std::optional<Duration> standstill(Instant due, Instant now, Duration heartbeat) {
  const Duration late = now - due;
  return late > heartbeat ? std::optional(late) : std::nullopt;
}

// Moves the beginning of a silence on. Whoever ends the silence clears `forgiven`.
inline void forgive(Instant& silent_since, bool& forgiven, Duration stood_still, Instant now) {
  if (!std::exchange(forgiven, true)) silent_since = std::min(now, silent_since + stood_still);
}

}  // namespace quorate::leading
