// What a seed decides before its run begins.
#pragma once

#include "sim/world/byzantine_limits.h"

namespace quorate::sim {

void draw_tuning(RunState& run);  // settings, the usual network, and for how long there are faults
void draw_faults(RunState& run, const ByzantineLimits& limits);

}  // namespace quorate::sim
