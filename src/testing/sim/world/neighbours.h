// Further keyspaces on the founders' machines. They share the log, the disk and the links with the first one,
// and so its faults. Operators and ambushes leave them alone. Each has clients and judges of its own.
#pragma once

#include <string>

#include "sim/world/run_state.h"

namespace quorate::sim {

void add_neighbours(RunState& run);                            // before the machines start
[[nodiscard]] std::string overgrown_log(const RunState& run);  // in words; empty if none is

}  // namespace quorate::sim
