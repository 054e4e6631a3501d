// What a pool must come to, once nothing goes wrong any more. This looks at nodes, logs and disks, and does
// not ask placement for its opinion.
#pragma once

#include <optional>
#include <string>

#include "sim/pool/scene.h"

namespace quorate::sim::pool {

// Each gives the first thing that is not so yet.
[[nodiscard]] std::optional<std::string> unrest(Scene& scene);
[[nodiscard]] std::optional<std::string> awake(Scene& scene);  // of the keyspaces that have only seats

}  // namespace quorate::sim::pool
