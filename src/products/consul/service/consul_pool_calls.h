// quoratepb.Pool on Consul's port, for a cluster that has no etcd keyspace. With ACLs it takes a management
// token, since whoever may add a node may do everything.
#pragma once

#include <memory>

#include "consul/api/routes.h"
#include "http/exchange.h"
#include "server/service.h"

namespace quorate::server {

// `admin` may be null: then each call is told where to ask. `agent` must outlive the handler.
[[nodiscard]] std::unique_ptr<http::Handler> make_consul_pool_calls(api::etcd::PoolAdmin* admin,
                                                                    const api::consul::Agent& agent);

}  // namespace quorate::server
