// What a ZooKeeper server would have in memory after a restart, read from its data directory. Nothing is
// changed there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/takeover/past_tree.h"

namespace quorate::server::takeover::zookeeper {

// The settings that decide how ZooKeeper reads its files.
struct Rules {
  bool trust_empty = false;          // snapshot.trust.empty: a log needs no snapshot
  bool ttl_of_353 = false;           // emulate353TTLNodes: a negative owner is a time to live
  std::size_t max_buffer = 0xfffff;  // jute.maxbuffer: a record may be twice as long
};

struct Past {
  PastTree tree;
  bool in_ensemble = false;          // it had an epoch of its own, which a server by itself has not
  std::int64_t epoch = 0;            // currentEpoch
  std::int64_t zxid = 0;             // of the last transaction
  std::int64_t snapshot = 0;         // it begins with this one
  std::uint64_t transactions = 0;    // behind it
  std::vector<std::string> remarks;  // of damage that costs nothing, a line each
  std::vector<std::string> losses;   // signs that the tree lacks something, a line each
  std::vector<std::pair<std::int64_t, std::int64_t>> times;  // of the zxids that its files name, sorted

  // As its election compares servers; ids apart.
  [[nodiscard]] std::pair<std::int64_t, std::int64_t> recency() const { return {epoch, zxid}; }
  // In one ensemble a zxid has one time. ZooKeeper's files have no other mark of their ensemble.
  [[nodiscard]] bool contradicts(const Past& other) const;
};

// `data` and `log` are dataDir and dataLogDir of its configuration, which may be the same. An error names the
// file that ZooKeeper would not start with either, or that a running server writes.
[[nodiscard]] std::expected<Past, std::string> read_data_directory(const std::string& data,
                                                                   const std::string& log,
                                                                   const Rules& rules = {});

}  // namespace quorate::server::takeover::zookeeper
