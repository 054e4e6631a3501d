// ZooKeeper's snapshots, read and written: sessions, a table of access lists, and the nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "storage/engine.h"
#include "zookeeper/takeover/past_tree.h"

namespace quorate::server::takeover::zookeeper {

struct SnapshotContent {
  PastTree tree;
  std::int64_t last_zxid = 0;  // when it was finished; 0 before 3.6, which does not tell
};

// Nothing if it is not whole. With `ttl_of_353` a negative owner is a time to live, as 3.5.3 wrote it.
[[nodiscard]] std::optional<SnapshotContent> read_snapshot(std::string_view whole, bool ttl_of_353 = false);
// ZooKeeper takes a file with another end for one that was never finished.
[[nodiscard]] bool ends_like_snapshot(std::string_view whole);

// The state of a keyspace, piece by piece, as every release from 3.4 on reads it.
void write_snapshot(const storage::Reader& state, const std::function<void(std::string_view)>& write);

}  // namespace quorate::server::takeover::zookeeper
