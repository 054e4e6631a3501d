// Clients of Redis's model that let keys expire, run transactions with WATCH, and fill large sets.
#pragma once

#include <functional>
#include <memory>

#include "core/rng.h"
#include "sim/workloads/companion.h"

namespace quorate::sim {

struct Stage;

std::unique_ptr<Companion> make_redis_clients(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick);

}  // namespace quorate::sim
