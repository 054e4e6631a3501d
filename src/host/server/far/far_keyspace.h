// What a server's keyspace has for distance (docs/guide/far-apart.md).
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "server/service.h"

namespace quorate::server {

[[nodiscard]] std::expected<void, std::string> set_far(const Keyspace& keyspace,
                                                       runtime::KeyspaceConfig& replica);

// The service of a witness, whatever the model: its ports have pages, and nothing for clients.
[[nodiscard]] std::unique_ptr<Service> serve_witness(const Served& served);

// Calls once the state may be read at that level. `present` tells the revision of the model.
void read_at(runtime::Keyspace& keyspace, const replica::ReadLevel& level,
             std::function<std::int64_t()> present, replica::ReadDone done);

}  // namespace quorate::server
