// Asks a node of a local cluster that has Redis's model.
#pragma once

#include "cli/dev/dev_probe.h"
#include "client/endpoint.h"

namespace quorate::cli {

[[nodiscard]] std::unique_ptr<DevProbe> make_redis_probe(client::Endpoint endpoint);

}  // namespace quorate::cli
