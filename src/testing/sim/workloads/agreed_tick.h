// Under a Byzantine protocol a tick shows the time that the voters agree on, whatever its proposer's clock
// showed.
#pragma once

#include <cstdint>
#include <optional>

#include "models/log_time.h"

namespace quorate::sim {

// The tick that counts in its place, behind `counted` others. Its clock is no node's. None: no time has
// passed.
inline std::optional<models::Tick> agreed_tick(Duration agreed, const models::ClockReading& last,
                                               std::uint64_t counted) {
  const models::ClockReading now{.node = {}, .incarnation = 1, .shown = agreed};
  if (now == last) return std::nullopt;
  return models::Tick{now, counted};
}

}  // namespace quorate::sim
