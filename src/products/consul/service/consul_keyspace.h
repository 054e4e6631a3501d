// A keyspace with Consul's model, served to its clients: HTTP and xDS on its addresses, DNS on others.
#pragma once

#include <memory>

#include "consul/dns/server.h"
#include "server/service.h"

namespace quorate::server {

extern const backup::Format consul_backup;

[[nodiscard]] std::unique_ptr<models::Model> make_consul_model(std::uint64_t answer_bytes);
[[nodiscard]] std::unique_ptr<Service> serve_consul(const Served& served);

// Why no agent could run with these settings; empty if one can.
[[nodiscard]] std::string consul_objection(const Keyspace& config);
[[nodiscard]] std::string consul_files_objection(const Keyspace& config);  // its service files too
[[nodiscard]] std::expected<void, std::string> listen_for_dns(api::dns::Server& server,
                                                              const Keyspace& config);

}  // namespace quorate::server
