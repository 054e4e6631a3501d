// The least that must go wrong for a run to fail.
#pragma once

#include "core/standalone.h"
#include "sim/arena/setup.h"

namespace quorate::sim::arena {

// Leaves out kinds of harm and nodes while the run still violates the same property.
[[nodiscard]] Setup shrink(const Standalone& protocol, Setup setup);

}  // namespace quorate::sim::arena
