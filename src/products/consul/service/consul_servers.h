// The members of a keyspace as Consul's servers: who they are, and adding or removing one.
#pragma once

#include "consul/api/backend.h"
#include "server/service.h"

namespace quorate::server {

// The ids are those of nodes. A catalog tells where the seats of a pool are reached.
[[nodiscard]] api::consul::Standing standing_of(const Served& served,
                                                const models::consul::Catalog* catalog = nullptr);
void change_server(const Served& served, const api::consul::ServerChange& change,
                   api::consul::ServerChanged done);

}  // namespace quorate::server
