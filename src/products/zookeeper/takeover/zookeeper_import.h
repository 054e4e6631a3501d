// Takes over what a ZooKeeper ensemble had, from the data directories of its servers, which are read only:
// they must not run. What comes of it is the data directory of a node; each first member gets one from the
// same directories, and so all begin alike.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "config/config.h"

namespace quorate::server::takeover {

struct ZookeeperDirectory {
  std::string data;  // dataDir
  std::string log;   // dataLogDir; empty: as the node's zoo.cfg says
};

struct ZookeeperImportOptions {
  std::string keyspace;     // may be empty where only one has ZooKeeper's model
  bool incomplete = false;  // take the tree even if the files show that it lacks something
  bool dry_run = false;     // write nothing
  std::function<void(const std::string&)> warn;  // is told everything before anything is written
};

struct ZookeeperImport {
  std::string from;                // whose history it is
  std::int64_t zxid = 0;           // of its last transaction
  std::int64_t snapshot = 0;       // it was read from this one,
  std::uint64_t transactions = 0;  // and these behind it
  std::size_t nodes = 0;
  std::size_t sessions = 0;
  std::size_t voters = 0;  // of the ensemble, as far as its data tells
  std::size_t found = 0;   // of them, here
};

// Of several servers' directories the history is taken of the one whom the others would elect: where they are
// a majority, all that was ever acknowledged is in it.
[[nodiscard]] std::expected<ZookeeperImport, std::string> import_zookeeper(
    const Config& config, const std::vector<ZookeeperDirectory>& directories,
    const ZookeeperImportOptions& options);

}  // namespace quorate::server::takeover
