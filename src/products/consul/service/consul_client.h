// Consul's client agent: a node of a pool that holds no replica of the keyspace. Its door relays HTTP and xDS
// to a server, which knows from whom they come. This does the rest: the node's entry, its files, its checks,
// and DNS.
#pragma once

#include <memory>

#include "server/service.h"

namespace quorate::server {

// It runs until the result is dropped, which must come before `door` is.
[[nodiscard]] std::shared_ptr<void> start_consul_client(runtime::Node& node, const Config& node_config,
                                                        Door& door);

// What is wrong with --services or --node-meta of a node that joins; empty: nothing.
[[nodiscard]] std::string agent_flags_objection(const Pooling& flags);

}  // namespace quorate::server
