// A node that `quorate serve --join` starts: it has no keyspace of its own, and gets all from the pool.
//
// The file `pool.seed` in its data directory keeps what it was told when it was let in. Later starts ask
// nobody.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "cluster/atlas.h"
#include "runtime/data_directory.h"
#include "server/config/config.h"
#include "tls/context.h"

namespace quorate::server {

struct Joined {
  runtime::Identity identity;
  cluster::Delta seed;
};

// A node of a pool that has lost its log must not start: it would open its seats empty, and vote a second
// time. The empty file `pool.member` tells that it was in one.
void mark_as_pooled(const Config& config);
[[nodiscard]] std::expected<void, std::string> check_pooled_log(const Config& config);

// Waits until the node is let in. Fills in what `config` leaves open: its host, its name, its addresses.
[[nodiscard]] std::expected<Joined, std::string> join_pool(Config& config,
                                                           const runtime::DataDirectory& directory,
                                                           const std::shared_ptr<tls::Context>& dial_tls);

}  // namespace quorate::server
