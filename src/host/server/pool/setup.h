// Puts a pool (src/engine/cluster) into a server's node. It does nothing until somebody asks for what needs
// it.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "cluster/pool.h"
#include "runtime/node.h"
#include "server/replicas.h"

namespace quorate::server {

class SpaceWatch;

// The keyspace of a row, as this node serves it.
[[nodiscard]] std::expected<Keyspace, std::string> keyspace_of(const cluster::Spec& spec,
                                                               const Config& config);
// The same without what `keyspace set` has changed.
[[nodiscard]] std::expected<Keyspace, std::string> keyspace_as_created(const cluster::Spec& spec,
                                                                       const Config& config);
// What the pool is told of a keyspace of this node's configuration.
[[nodiscard]] cluster::Adopt file_of(const Keyspace& keyspace, const Config& config);
// Whether its service uses the pool, which is on the home lane.
[[nodiscard]] bool needs_home(const Keyspace& keyspace, const Config& config);
[[nodiscard]] cluster::Machine machine_of(const Config& config, NodeId self, const std::string& key);

// `made` and `space` are set when the node opens. `config` and `shares` must outlive the node.
[[nodiscard]] std::expected<void, std::string> add_pool(runtime::NodeConfig& node, const Config& config,
                                                        const Shares& shares,
                                                        std::optional<cluster::Delta> seed,
                                                        cluster::Pool*& made, SpaceWatch* const& space);

}  // namespace quorate::server
