// The pool's policy (cluster/policy.h) in the messages of quoratepb.Pool.
#pragma once

#include <expected>
#include <string>

#include "api/proto/pool.pb.h"
#include "cluster/atlas.h"
#include "cluster/commands.h"
#include "config/config.h"
#include "runtime/node.h"

namespace quorate::server {

// Without a pool, it tells what this node's configuration demands.
[[nodiscard]] quoratepb::PoolPolicy report_on_policy(const cluster::Atlas& atlas, const Config& config);

// The command for the directory. Refused if not all nodes know it, or if it would cut one of them off.
[[nodiscard]] std::expected<cluster::SetPolicy, std::string> policy_change(
    const quoratepb::PoolPolicyChange& asked, const cluster::Atlas& atlas, runtime::Node& node,
    const Config& config);

}  // namespace quorate::server
