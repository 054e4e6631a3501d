// How an operator replaces a node that can not go on with its data. The steps differ between a plain cluster,
// a pool, an ensemble of ZooKeeper's and a chain, and only the server knows which of them it belongs to. So
// the layers below say "remove this member", and the server adds the commands.
#pragma once

#include <string>

#include "config/config.h"

namespace quorate::server {

// Returns the reason why the node stops. If that advises to remove this member, the steps are appended.
[[nodiscard]] std::string with_replacement_steps(std::string reason, const Config& config);

// For a node that the cluster has removed already.
[[nodiscard]] std::string steps_to_join_again(const Config& config);

}  // namespace quorate::server
