// Where the nodes of a local cluster live: their ports and directories, kept in DIR/cluster.json so that a
// second start finds them again.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "core/regions.h"

namespace quorate::cli {

struct DevNode {
  std::uint64_t id = 0;
  int pid = 0;               // 0: not running
  std::uint16_t client = 0;  // ports of 127.0.0.1
  std::uint16_t peer = 0;
  std::string data;       // DIR/n1, from the root
  std::uint16_t dns = 0;  // with Consul's model
};

struct DevPlan {
  std::string directory;
  std::string protocol;
  std::string model = "etcd";
  bool tls = false;
  bool verifiable = false;
  std::vector<DevNode> nodes;
  std::vector<std::string> moved;  // what to tell of nodes that listen elsewhere than they were asked to
  std::vector<Region> regions;     // of each node; empty: no delays
  std::string shards{};            // as [[keyspace]] has it; empty: none

  [[nodiscard]] std::string cluster_file() const { return directory + "/cluster.json"; }
  // One certificate for all nodes, for clients and peers; it signs itself, so that it is also whom to trust.
  [[nodiscard]] std::string tls_directory() const { return directory + "/tls"; }
  [[nodiscard]] std::string certificate() const { return tls_directory() + "/cert.pem"; }
  [[nodiscard]] std::string endpoints() const;  // of clients, comma-separated
};

struct DevOptions {
  std::size_t nodes = 0;   // 0: as found, or 3
  std::string protocol{};  // empty: as found, or raft
  std::string model{};     // empty: as found, or etcd
  std::string directory = "data";
  std::uint16_t port = 0;      // 0: as found, or usual_port()
  bool tls = false;            // false: as found
  std::uint16_t dns_port = 0;  // 0: as found, or 8600
  bool verifiable = false;     // likewise
  std::string regions{};       // empty: as found
  std::string shards{};        // empty: as found
};

// That clients of the model know by heart.
[[nodiscard]] std::uint16_t usual_port(const std::string& model);

// What is on disk completed by the options, with ports that are free now. An error says why they do not fit.
[[nodiscard]] std::expected<DevPlan, std::string> make_plan(const DevOptions& options);

// {"nodes":[{"id":1,"pid":4711,"client":"127.0.0.1:2379","peer":"127.0.0.1:2380","data":"/DIR/data/n1"},...],
// "protocol":"raft"}, with TLS "cacert":"/DIR/data/tls/cert.pem", and "model" where it is not etcd's;
// replaced atomically.
[[nodiscard]] std::expected<void, std::string> write_cluster_file(const DevPlan& plan);

// What DIR/cluster.json tells; without nodes if there is none.
[[nodiscard]] std::expected<DevPlan, std::string> read_cluster_file(const std::string& directory);

// Whether a `quorate dev` runs from there.
[[nodiscard]] std::string lock_file(const std::string& directory);
[[nodiscard]] bool is_running(const std::string& directory);

// Where the cluster is that `quorate dev` started last on this machine, for this user; empty: none, or not
// known.
void remember_cluster(const std::string& directory);
[[nodiscard]] std::string remembered_cluster();

// The configuration of one node, as `quorate serve --config` reads it.
[[nodiscard]] std::string node_configuration(const DevPlan& plan, const DevNode& node);

}  // namespace quorate::cli
