// What the pool checks before it creates a keyspace or changes its settings.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "api/proto/pool.pb.h"
#include "cluster/pool.h"
#include "config/config.h"

namespace quorate::server {

// `keyspace` is `spec` as this node would serve it.
[[nodiscard]] std::expected<void, std::string> check_new_keyspace(const cluster::Spec& spec,
                                                                  const Keyspace& keyspace,
                                                                  const cluster::Pool& pool,
                                                                  const Config& config);

[[nodiscard]] inline bool changes_settings(const quoratepb::PoolAmend& asked) {
  return !asked.settings().empty() || !asked.unset().empty();
}

// The edits of Spec::changes, if this node could serve the keyspace after them. It needs no founded pool.
[[nodiscard]] std::expected<decltype(cluster::Amend::changes), std::string> setting_edits(
    const quoratepb::PoolAmend& asked, const cluster::Pool& pool, const Config& config);

// Calls `done` once each node is known to apply changed settings, or with the reason why one may not. In a
// pool that was just founded that takes a moment of gossip.
void await_live_settings(boost::asio::io_context& io, const cluster::Pool& pool,
                         std::function<void(const std::expected<void, std::string>&)> done, int tries = 100);

// The error names a keyspace that the file gives the port of a keyspace that was created.
[[nodiscard]] std::expected<void, std::string> check_ports_of_file(const cluster::Atlas& atlas, NodeId self,
                                                                   const Config& config);

}  // namespace quorate::server
