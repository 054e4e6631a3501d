// Which keyspace's login guards the pool. Each node's file names one (config/keyspace_text.h), and files may
// differ. The directory has the choice of the first member, and only that one counts.
#pragma once

#include <expected>
#include <string>

#include "api/proto/pool.pb.h"
#include "cluster/pool.h"
#include "config/config.h"
#include "runtime/node.h"

namespace quorate::server {

// Null while the directory lists no keyspace of a file.
[[nodiscard]] const cluster::KeyspaceRow* guard_of(const cluster::Atlas& atlas);

struct PoolAtNode {  // to be used on the home lane, where the guard's replica is too
  runtime::Node& node;
  const cluster::Pool& pool;
  const Config& config;
};

// The guard's settings, as this node serves it.
[[nodiscard]] std::expected<Keyspace, std::string> guard_settings(const PoolAtNode& at);

// Why this node must not act on the pool's calls; empty if it may. They come in at the keyspace for which
// runs_pool() holds, and that must be the pool's guard.
[[nodiscard]] std::string guard_objection(const PoolAtNode& at);

// The settings of a new keyspace, which is protected as the guard is: it has the guard's TLS, and a login if
// the guard has one. `response` gets what the operator must know of that login.
[[nodiscard]] std::expected<std::string, std::string> settings_of_new(
    cluster::Spec spec, const quoratepb::PoolCreate& asked, const PoolAtNode& at,
    quoratepb::PoolChangeResponse& response);

}  // namespace quorate::server
