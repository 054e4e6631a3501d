// --force-new-cluster: makes a member whose majority is lost the only member of a new cluster.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace quorate::server::takeover {

// Runs before each start of a server; `forced` is the flag. The new cluster has the member's state with its
// whole log applied, and a new id, so that the old members are refused. The old data is kept beside the new.
// The flag acts once: it needs a start without it before it acts again.
[[nodiscard]] std::expected<void, std::string> force_new_cluster(const Config& config, bool forced);

}  // namespace quorate::server::takeover
