// Serves etcd's API on one port through a Client: gRPC, the JSON gateway, health and metrics.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "client/endpoint.h"

namespace quorate::proxy {

class Client;

// Serves on the client's loop until the handle is dropped. The loop must not run after that. Web pages
// may use the port only if `origins` lists theirs, or "*".
[[nodiscard]] std::expected<std::shared_ptr<void>, std::string> listen(Client& cluster,
                                                                       const client::Endpoint& address,
                                                                       std::size_t max_request_bytes,
                                                                       std::vector<std::string> origins = {});

}  // namespace quorate::proxy
