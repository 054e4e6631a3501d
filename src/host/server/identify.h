// Who a starting node is: as its data directory says, else as its configuration, or the cluster that it
// joins, does.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <string>

#include "config/config.h"
#include "runtime/node.h"
#include "tls/context.h"

namespace quorate::server {

// Blocks while a joining node is no member yet; signals end the process meanwhile. An error also for a member
// that took part before and has nothing of that any more, and for a first member whose peers already
// belong to another cluster.
[[nodiscard]] std::expected<runtime::Identity, std::string> identify(
    const Config& config, const runtime::DataDirectory& directory,
    const std::shared_ptr<tls::Context>& dial_tls);

// How long the node listens for calls of other nodes before it serves clients. A cluster's only first member
// has nobody to ask whether it took part before, but the nodes that it added dial it every second.
[[nodiscard]] std::chrono::milliseconds time_to_listen(const Config& config,
                                                       const runtime::DataDirectory& directory);

}  // namespace quorate::server
