// A keyspace with Consul's model, served to its clients: HTTP and xDS on its addresses, DNS on others.
#pragma once

#include <memory>

#include "server/service.h"

namespace quorate::server {

[[nodiscard]] std::unique_ptr<models::Model> make_consul_model(std::uint64_t answer_bytes);
[[nodiscard]] std::unique_ptr<Service> serve_consul(const Served& served);

}  // namespace quorate::server
