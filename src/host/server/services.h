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
#include "config/changed_settings.h"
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
  Services(runtime::Node& node, cluster::Pool* pool, const SpaceWatch& space, const Config& config,
           const Shares& shares, std::chrono::steady_clock::duration opened_in);
  ~Services() override;

  // `ready` is called once, when the keyspaces of the file are served.
  [[nodiscard]] std::expected<void, std::string> start(std::function<void()> ready);
  void shutdown(std::function<void()> done);  // no new requests; `done` when the open ones have ended
  [[nodiscard]] std::vector<runtime::Keyspace*> replicas() const;
  // Takes the settings that the configuration has now, and opens those services again whose files have
  // changed or that have failed to open. A service stays as it is if the new one would not work.
  void reload();

 private:
  // A service outlives its shutdown, because its replica may hold its completions.
  struct Serving {
    std::shared_ptr<const Keyspace> config;
    backup::Access backups;
    std::unique_ptr<BareService> service;
    runtime::Keyspace* replica = nullptr;  // null where the keyspace has no log
    std::shared_ptr<std::shared_ptr<void>> awaited =
        std::make_shared<std::shared_ptr<void>>();  // see `ready`
    bool lists_nodes = false;
    bool binds_itself = false;  // one of the file does; the door binds the ports of a seat
    bool replaced = false;      // it stops to make way for one with other settings
    std::chrono::steady_clock::time_point replaced_at;
    bool stopping = false;
    bool stopped = false;
    std::function<void()> when_stopped;
  };
  struct Entrance {
    std::string name;
    std::unique_ptr<Door> door;
    std::unique_ptr<Serving> serving;
    std::shared_ptr<void> agent;                                 // see DataModel::start_agent
    std::vector<std::unique_ptr<Serving>> former;                // that were replaced; see reopen()
    std::shared_ptr<Keyspace> config;                            // null: its settings do not work here
    std::optional<std::pair<std::string, SettingChanges>> told;  // by the row that `config` was made from
    std::string files;    // what those that the service reads were like when it opened
    std::string failure;  // why it is not served with `config`
  };
  using Key = std::uint64_t;

  [[nodiscard]] static Key key_of(const cluster::KeyspaceRow& row);
  Entrance& entrance(Key key, const std::string& name);
  [[nodiscard]] std::vector<NodeId> holders(const std::string& name, Key key);
  [[nodiscard]] std::expected<void, std::string> begin_serving(Entrance& entrance, runtime::Keyspace* replica,
                                                               std::shared_ptr<void> awaited = nullptr);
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

  // In services_settings.cc.
  [[nodiscard]] const cluster::KeyspaceRow* row_of(Key key, const Entrance& entrance) const;
  [[nodiscard]] std::expected<Keyspace, std::string> wanted_config(Key key, const Entrance& entrance) const;
  void log_overrides(const Keyspace& served) const;
  void note_files(Entrance& entrance) const;
  void configure(Key key, Entrance& entrance, std::expected<Keyspace, std::string> wanted,
                 bool files_changed);
  void reopen(Key key);
  void serve_or_report(Entrance& entrance, runtime::Keyspace* replica);
  [[nodiscard]] bool keyspace_failed(KeyspaceId id, const std::string& reason);
  [[nodiscard]] std::vector<cluster::Unapplied> unapplied() const override;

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
  const SpaceWatch& space_;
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
