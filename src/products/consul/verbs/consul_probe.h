// Asks a node of a local cluster that has Consul's model.
#pragma once

#include "cli/dev/dev_probe.h"

namespace quorate::cli {

[[nodiscard]] std::unique_ptr<DevProbe> make_consul_probe(const DevPlan& plan, const DevNode& node);

}  // namespace quorate::cli
