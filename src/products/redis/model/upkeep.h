// What a tick does: times to live start, and the rows of what has expired or was thrown away are erased.
#pragma once

#include "models/stepwise.h"
#include "redis/model/store.h"

namespace quorate::models::redis {

// After a tick that counted.
[[nodiscard]] Stepwise<bool> keep_up(Store& store);

[[nodiscard]] bool needs_ticks(const State& state);
// The log time that may pass before a tick has anything to do.
[[nodiscard]] Duration until_upkeep(const State& state);

}  // namespace quorate::models::redis
