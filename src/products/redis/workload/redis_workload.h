// Redis's model in the simulator: SET, GET, APPEND, DEL and SET IFEQ for the checker of linearizability.
#pragma once

#include <memory>

#include "sim/workloads/workload_model.h"

namespace quorate::sim {

std::unique_ptr<WorkloadModel> make_redis_workload();

}  // namespace quorate::sim
