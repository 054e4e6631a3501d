// ZooKeeper's tree under the simulator's clients. Their keys are nodes that are there from the beginning:
// ZooKeeper has no request that sets a value whether there is one or not.
#pragma once

#include <memory>
#include <vector>

#include "models/model.h"
#include "sim/workloads/workload_model.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::sim {

std::unique_ptr<WorkloadModel> make_znode_workload();

// The requests that make those nodes, in front of all others.
[[nodiscard]] std::vector<models::znode::Request> znode_planting();
// The tree in a model that was made for this workload.
[[nodiscard]] models::znode::ZnodeModel& planted_tree(models::Model& model);

}  // namespace quorate::sim
