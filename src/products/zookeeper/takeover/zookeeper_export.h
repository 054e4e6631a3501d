// The way back: what a keyspace with ZooKeeper's model holds becomes a snapshot that ZooKeeper starts from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::server::takeover {

struct ExportSource {
  std::string data;  // the data directory of a stopped node, or a file of `quorate znode snapshot`
  std::string log;   // its dataLogDir, or the directory of its log; empty: below the data
};

struct ZookeeperExportOptions {
  std::string keyspace;  // may be empty where only one has ZooKeeper's model
  std::string scratch;   // a directory for copies of the sources, which the caller removes
  std::function<void(std::string_view)> write;  // is given the snapshot, in order
  std::function<void(const std::string&)> warn;
};

struct ZookeeperExport {
  std::string from;       // whose history it is
  std::int64_t zxid = 0;  // the snapshot must be named by it
  std::uint64_t nodes = 0;
  std::size_t sessions = 0;
  std::string servers;  // the `server.N` lines of /zookeeper/config
};

// Of several nodes' directories the history is taken of the one whose log is the most recent: where they are
// a majority, all that was ever acknowledged is in it. The sources keep their content.
[[nodiscard]] std::expected<ZookeeperExport, std::string> export_zookeeper(
    const std::vector<ExportSource>& sources, const ZookeeperExportOptions& options);

}  // namespace quorate::server::takeover
