// Who a server with a zoo.cfg is. The file does not say whether a server without data begins an ensemble or
// joins one. So such a server waits, and asks the others that its file lists (zoo_agreement.h).
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "config/config.h"
#include "net/peers.h"
#include "runtime/node.h"

namespace quorate::server {

// Blocks until the server has its place; nothing if a signal ends the wait. A removed server waits too, and
// sets its data aside when the same ensemble adds it again. `links` has the certificates and secrets for
// other servers.
[[nodiscard]] std::expected<std::optional<runtime::Identity>, std::string> join_ensemble(
    const Config& config, runtime::DataDirectory& directory, const net::PeersConfig& links);

}  // namespace quorate::server
