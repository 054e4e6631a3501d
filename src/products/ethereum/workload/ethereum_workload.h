// Ethereum's model under faults: registers in a contract, and payers who try to spend their coins twice.
#pragma once

#include <memory>

#include "sim/workloads/workload_model.h"

namespace quorate::sim {

[[nodiscard]] std::unique_ptr<WorkloadModel> make_ethereum_workload();

}  // namespace quorate::sim
