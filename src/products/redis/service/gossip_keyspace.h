// A keyspace by gossip (src/products/redis/ring), served to Redis's clients.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "node/stateful.h"
#include "server/service.h"

namespace quorate::server {

extern const backup::Format gossip_backup;

[[nodiscard]] std::expected<node::MakeStateful, std::string> gossip_group(const Config& node,
                                                                          const Keyspace& keyspace);
[[nodiscard]] std::unique_ptr<BareService> serve_gossip(const Premises& premises, node::Stateful& group);

}  // namespace quorate::server
