// Puts an embedder's state machine into the simulator. The simulator's clients and checks know only
// registers, so each of their writes carries one command of the embedder, and each node runs both state
// machines.
#pragma once

#include <memory>

#include "quorate/detail/reference.h"
#include "sim/workloads/workload_model.h"

namespace quorate::embedding {

[[nodiscard]] std::unique_ptr<sim::WorkloadModel> make_workload(Reference& reference);

}  // namespace quorate::embedding
