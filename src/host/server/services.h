// All that a server offers to clients: a service for each keyspace that it holds, and in a pool a door for
// each keyspace there is. It runs on the home reactor, and each service on that of its keyspace.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "backup/downloads.h"
#include "cluster/pool.h"
#include "etcd/service/shard/disk_watch.h"
#include "relay/relay.h"
#include "server/pool/admin.h"
#include "server/pool/door.h"
#include "server/pool/vigil.h"
#include "server/replicas.h"
#include "server/service.h"

namespace quorate::server {

class Services final : private cluster::Listener {
 public:
  // `pool` is null for a node that can be in none.
  Services(runtime::Node& node, cluster::Pool* pool, const Config& config, const Shares& shares,
           std::chrono::steady_clock::duration opened_in);
  ~Services() override;

  // `ready` is called once, when the keyspaces of the file are served.
  [[nodiscard]] std::expected<void, std::string> start(std::function<void()> ready);
  void shutdown(std::function<void()> done);  // no new requests; `done` when the open ones have ended
  [[nodiscard]] std::vector<runtime::Keyspace*> replicas() const;

 private:
  // A service outlives its shutdown, because its replica may hold its completions.
  struct Serving {
    std::unique_ptr<const Keyspace> config;  // but for one of the file
    backup::Access backups;
    std::unique_ptr<BareService> service;
    runtime::Keyspace* replica = nullptr;  // null where the keyspace has no log
    std::shared_ptr<std::shared_ptr<void>> awaited =
        std::make_shared<std::shared_ptr<void>>();  // see `ready`
    bool lists_nodes = false;
    bool stopping = false;
    bool stopped = false;
    std::function<void()> when_stopped;
  };
  struct Entrance {
    std::string name;
    std::unique_ptr<Door> door;
    std::unique_ptr<Serving> serving;
    std::shared_ptr<void> agent;  // see DataModel::start_agent
    std::string settings;         // that its door was opened with
    bool refused = false;         // its settings do not work here
  };
  using Key = std::uint64_t;

  [[nodiscard]] static Key key_of(const cluster::KeyspaceRow& row);
  Entrance& entrance(Key key, const std::string& name);
  [[nodiscard]] std::vector<NodeId> holders(const std::string& name, Key key);
  [[nodiscard]] std::expected<void, std::string> serve(Entrance& entrance, runtime::Keyspace& replica,
                                                       const Keyspace& config);
  [[nodiscard]] std::expected<void, std::string> serve_alone(Entrance& entrance, const Keyspace& config);
  [[nodiscard]] std::expected<void, std::string> open(Serving& serving);
  [[nodiscard]] node::Lane& lane_of(const Serving& serving) const;
  [[nodiscard]] backup::Access* backups_of(Serving& serving, const Keyspace& config);
  [[nodiscard]] const backup::Access* served_backups(const std::string& keyspace) const;
  void follow(const cluster::KeyspaceRow& row);
  void tend_agent(Entrance& entrance);
  void watch_nodes();
  void stop(Serving& serving, std::function<void()> done);
  void forget_dropped();

  void changed() override;
  void closing(runtime::Keyspace& keyspace, std::function<void()> done) override;
  void told(NodeId from, const Bytes& message) override {
    if (!downloads_.receive(from, message)) relay_.receive(from, message);
  }
  void link_lost(NodeId node) override {
    relay_.disconnected(node);
    downloads_.link_lost(node);
  }

  runtime::Node& node_;
  cluster::Pool* pool_;
  const Config& config_;
  const Shares& shares_;
  std::chrono::steady_clock::duration opened_in_;
  relay::Relay relay_;
  std::unique_ptr<Observatory> observatory_;
  std::unique_ptr<Admin> admin_;
  backup::Downloads downloads_{node_, pool_,
                               [this](const std::string& name) { return served_backups(name); }};
  std::unique_ptr<backup::Restorer> restorer_;
  std::map<Key, Entrance> entrances_;
  std::optional<Vigil> vigil_;
  std::optional<DiskWatch> disk_watch_;  // once there are shards
  std::size_t turn_ = 0;                 // of the nodes that clients are relayed to
  bool marked_ = false;
  bool ending_ = false;
};

}  // namespace quorate::server
