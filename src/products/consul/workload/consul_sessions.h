// Clients of Consul's model: they join and fail nodes, register services, report to TTL checks, hold locks
// with sessions, and watch at one node each. Judged by the chronicle: an answer is the same everywhere; a
// node shows a topic, with its index, as it was at the node's own index; a watch is told when its topic has
// changed, and only then; one that is dropped is freed.
#pragma once

#include <functional>
#include <memory>

#include "consul/workload/consul_chronicle.h"
#include "core/rng.h"
#include "sim/workloads/companion.h"

namespace quorate::sim {

struct Stage;

[[nodiscard]] std::unique_ptr<Companion> make_consul_sessions(Stage& stage, Rng rng,
                                                              std::function<Node*(Rng&)> pick);

}  // namespace quorate::sim
