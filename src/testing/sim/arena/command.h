// `quorate sim --protocol NAME` for protocols that stand by themselves.
#pragma once

#include <string>
#include <vector>

#include "core/standalone.h"
#include "sim/sim_options.h"

namespace quorate::sim::arena {

// The exit status: 0 if every seed passed, 1 if one failed, 2 for options that do not fit.
int command(const Standalone& protocol, const Arguments& arguments);

}  // namespace quorate::sim::arena
