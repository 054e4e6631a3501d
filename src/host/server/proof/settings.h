#pragma once

#include <expected>
#include <string>

#include "config/config.h"
#include "replica/host.h"
#include "runtime/node.h"

namespace quorate::server {

// This node's part in the keyspace's verifiable log. It has one without `verifiable` too, since another
// member may begin the log.
[[nodiscard]] std::expected<replica::Verifiable, std::string> verifiable_settings(const Config& node,
                                                                                  const Keyspace& keyspace);

}  // namespace quorate::server
