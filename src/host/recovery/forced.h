// --force-new-cluster: the recovery of new_cluster.h from the node's own directory, as part of its start.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace quorate::recovery {

// Runs before each start of a server, and finishes a recovery that a crash has interrupted. `forced` is the
// flag. It acts once: it needs a start without it before it acts again.
[[nodiscard]] std::expected<void, std::string> force_new_cluster(const server::Config& config, bool forced);

}  // namespace quorate::recovery
