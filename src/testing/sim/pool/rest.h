// What a pool must come to, once nothing goes wrong any more. This looks at nodes, logs and disks, and does
// not ask placement for its opinion.
#pragma once

#include "sim/pool/scene.h"

namespace quorate::sim::pool {

// Each gives the first thing that is not so yet.
[[nodiscard]] Flaw unrest(Scene& scene);
[[nodiscard]] Flaw awake(Scene& scene);  // of the keyspaces that have only seats

// At rest each replica has all that was acknowledged, and knows who was removed.
void judge_final_states(Scene& scene);
[[nodiscard]] std::string shares_in_words(const cluster::Atlas& atlas);  // of shards

}  // namespace quorate::sim::pool
