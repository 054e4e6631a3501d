// What Consul's API needs of the node whose keyspace it serves. Calls are made on the node's reactor, and so
// are all completions.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/stream.h"
#include "consul/model/consul_model.h"
#include "core/replicated_log.h"
#include "replica/operations.h"

namespace quorate::api::consul {

namespace model = models::consul;

inline constexpr std::string_view consul_version = "1.7.3";  // whose answers these are compared with

struct Settings {
  model::Node node;  // this agent
  std::string datacenter = "dc1";
  bool acl = false;
  bool default_allow = true;
  std::string default_token = {};  // of requests that have none
  std::size_t max_value_bytes = 512U << 10U;
  std::size_t max_txn_ops = 128;
  Duration session_ttl_min = 10s;
  std::uint64_t cluster = 0;                 // with a node's own id it makes the node's ID in the catalog
  std::size_t max_keys_bytes = 256U << 20U;  // of the answer to a recursive read
  std::string initial_token = {};            // the management token that the servers create at their start

  // Nothing where ACLs are off.
  [[nodiscard]] std::optional<model::Caller> caller(std::string_view token) const {
    if (!acl) return std::nullopt;
    return model::Caller{token.empty() ? default_token : std::string(token), default_allow, datacenter};
  }
};

// Whether a node would run such a check. The error says why not.
using Accepts = std::function<std::expected<void, std::string>(const model::Definition& definition)>;

struct Standing {
  struct Server {
    NodeId id;
    std::string uuid;
    std::string address;  // where its peers reach it
    bool voter = true;
  };
  std::vector<Server> servers;
  NodeId leader;
  std::uint64_t term = 0;
  std::uint64_t applied = 0;
};

struct ServerChange {
  std::string address;  // where its peers reach it; empty: `id` names it
  std::string id;
  bool remove = false;  // else it is added, or gets this role
  bool voter = true;
};
using ServerChanged = std::function<void(std::expected<void, std::string>)>;

class Backend {
 public:
  Backend() = default;
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;
  virtual ~Backend() = default;

  virtual void propose(Bytes command, replica::Done done) = 0;
  virtual void read(replicated_log::ReadMode mode, replica::ReadDone done) = 0;
  virtual void change_server(const ServerChange& change, ServerChanged done) = 0;
  [[nodiscard]] virtual model::ConsulModel& model() = 0;
  [[nodiscard]] virtual Standing standing() const = 0;
  // Since when no leader is known; nothing while one is.
  [[nodiscard]] virtual std::optional<std::chrono::steady_clock::time_point> leaderless_since() const = 0;
  // The state is no older than any that this node has shown before its start.
  [[nodiscard]] virtual bool caught_up() const = 0;
  [[nodiscard]] virtual std::expected<void, std::string> accepts(const model::Definition& definition) = 0;
  [[nodiscard]] virtual backup::StreamPtr backup_file(bool without_quorum) = 0;
  virtual void write_metrics(std::string& out) const = 0;
};

}  // namespace quorate::api::consul
