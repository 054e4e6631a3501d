// Checks the options of a pool's node, lets it join, and turns both into the runtime's configuration.
#pragma once

#include <expected>
#include <string>

#include "cluster/config.h"
#include "quorate/pool.h"
#include "runtime/node.h"

namespace quorate::embedding {

// What a row of the atlas says of a keyspace besides: the same at every node, whatever its options are.
[[nodiscard]] std::string settings_of(const cluster::Head& pool, bool restored);

struct PoolConfig {
  runtime::DataDirectory directory;
  runtime::NodeConfig node;
  cluster::Config pool;
};

[[nodiscard]] std::expected<PoolConfig, std::string> config_of(const PoolOptions& options,
                                                               StateMachines machines);

}  // namespace quorate::embedding
