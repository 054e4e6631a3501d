// Consul's model under the simulator's clients. Their keys lie below "r/".
#pragma once

#include <memory>

#include "sim/workloads/workload_model.h"

namespace quorate::sim {

std::unique_ptr<WorkloadModel> make_consul_workload();

}  // namespace quorate::sim
