// A keyspace with Ethereum's model whose blocks a log orders.
#pragma once

#include "models/model.h"
#include "server/service.h"

namespace quorate::server {

extern const backup::Format ethereum_backup;

[[nodiscard]] std::unique_ptr<models::Model> make_ethereum_model(std::uint64_t answer_bytes);
[[nodiscard]] std::string genesis_objection(const Keyspace& keyspace);  // see DataModel::objection
// Why a new keyspace of a pool would never serve, since its settings are for good. Empty: it would.
[[nodiscard]] std::string ethereum_objection(const Keyspace& keyspace);
[[nodiscard]] std::unique_ptr<Service> serve_ethereum(const Served& served);

}  // namespace quorate::server
