// What clients of one keyspace talk to: the interface of its data model, at the addresses that the keyspace
// has.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <string>

#include "backup/access.h"
#include "backup/format.h"
#include "backup/log.h"
#include "config/config.h"
#include "runtime/node.h"

namespace quorate::admin {
class PoolAdmin;
}

namespace quorate::cluster {
class Pool;
}

namespace quorate::server {

class Door;
class Observatory;
class SpaceWatch;

enum class NodeState : std::uint8_t { unknown, alive, dead, removed };
using NodeStates = std::map<NodeId, NodeState>;  // empty where there is no pool

// It needs no replicated log: see logless.h.
class BareService {
 public:
  BareService() = default;
  BareService(const BareService&) = delete;
  BareService& operator=(const BareService&) = delete;
  virtual ~BareService() = default;

  [[nodiscard]] virtual std::expected<void, std::string> listen() = 0;
  virtual void start(std::function<void()> ready) = 0;  // which is called once clients are served
  // No new requests; `done` when the open ones have ended.
  virtual void shutdown(std::function<void()> done) = 0;
  // What this node believes of the others. Every node is told; the leader's belief counts.
  virtual void nodes_are(const NodeStates& /*nodes*/) {}
  virtual void quota_changed() {}  // its Keyspace has the new one
  // `label` is that of backup::label_for(). The stream must be destroyed before the service.
  [[nodiscard]] virtual backup::StreamPtr begin_backup(backup::Label label) = 0;
};

class Service : public BareService {
 public:
  [[nodiscard]] virtual runtime::Keyspace& keyspace() = 0;
  [[nodiscard]] backup::StreamPtr begin_backup(backup::Label label) override {
    return backup::of_log(keyspace(), std::move(label));
  }
};

// What a service without a replicated log is made for. Served explains the fields.
struct Premises {
  runtime::Node& node;
  const Config& node_config;
  const Keyspace& config;
  boost::asio::io_context& io;
  std::uint64_t answer_bytes = 0;
  std::uint64_t descriptors = 0;
  Door* door = nullptr;
  runtime::Keyspace* log = nullptr;  // null where it stands alone
  cluster::Pool* pool = nullptr;
  std::function<bool()> managed = [] { return false; };
  Observatory* observatory = nullptr;
  bool runs_pool = false;
  quorate::admin::PoolAdmin* admin = nullptr;
  backup::Access* backups = nullptr;
};

// What a service is made for. All that it refers to outlives it.
struct Served {
  runtime::Node& node;
  runtime::Keyspace& keyspace;
  const Config& node_config;
  const Keyspace& config;
  std::uint64_t answer_bytes = 0;                   // that may wait for clients to read them
  std::uint64_t descriptors = 0;                    // in use by the process, when clients are turned away
  std::chrono::steady_clock::duration opened_in{};  // the node, with its log and states
  Door* door = nullptr;                        // it binds the ports of a seat, and brings relayed clients
  quorate::admin::PoolAdmin* admin = nullptr;  // null: its clients do not run the pool
  cluster::Pool* pool = nullptr;               // null: this node can be in none
  std::function<bool()> managed = [] { return false; };  // a pool chooses its members
  Observatory* observatory = nullptr;                    // of the dashboard
  const SpaceWatch* space = nullptr;                     // see why_no_room()
  bool reopened = false;                                 // it replaces a service whose settings have changed
  backup::Access* backups = nullptr;

  // The keyspace's reactor. The service runs there, and may only look at the node (node/lane.h).
  [[nodiscard]] boost::asio::io_context& io() const { return runtime::Node::context_of(keyspace); }
  [[nodiscard]] Premises premises() const {
    return {node,      node_config, config,  io(),        answer_bytes,     descriptors, door,
            &keyspace, pool,        managed, observatory, admin != nullptr, admin,       backups};
  }
};

}  // namespace quorate::server
