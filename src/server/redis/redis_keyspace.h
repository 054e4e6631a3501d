// A keyspace with Redis's model, served to its clients.
#pragma once

#include <memory>

#include "server/service.h"

namespace quorate::server {

[[nodiscard]] std::unique_ptr<models::Model> make_redis_model(std::uint64_t answer_bytes);
[[nodiscard]] std::unique_ptr<Service> serve_redis(const Served& served);

}  // namespace quorate::server
