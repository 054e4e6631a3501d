// The members of a keyspace as Consul's servers: who they are, and adding or removing one.
#pragma once

#include "api/consul/backend.h"
#include "server/service.h"

namespace quorate::server {

[[nodiscard]] api::consul::Standing standing_of(const Served& served, const models::consul::Catalog& catalog);
void change_server(const Served& served, const api::consul::ServerChange& change,
                   api::consul::ServerChanged done);

}  // namespace quorate::server
