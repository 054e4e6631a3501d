// What the etcd API needs of the node behind it. All calls on the reactor's thread; completions too, each
// once, possibly before the call returns.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "backup/stream.h"
#include "core/node_info.h"
#include "etcd/model/etcd_model.h"
#include "replica/far/level.h"
#include "replica/replica.h"
#include "storage/engine.h"

namespace quorate::http {
class Exchange;
}

namespace quorate::api::etcd {

class Shards;

class Backend {
 public:
  Backend() = default;
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;
  virtual ~Backend() = default;

  virtual void propose(Bytes command, replica::Done done) = 0;
  virtual void read(replicated_log::ReadMode mode, replica::ReadDone done) = 0;
  // Weaker reads (levels.h).
  [[nodiscard]] virtual replica::ReadLevel usual_level() const { return {}; }
  virtual void read_at(const replica::ReadLevel& /*level*/, replica::ReadDone done) {
    read(replicated_log::ReadMode::quorum, std::move(done));
  }
  // From `base` to `members`; change_pending if others than `base` are in force.
  virtual void reconfigure(std::vector<Member> base, std::vector<Member> members, replica::Done done) = 0;
  virtual void transfer(NodeId to, replica::Done done) = 0;

  [[nodiscard]] virtual models::etcd::EtcdModel& model() = 0;
  [[nodiscard]] virtual storage::Engine& engine() = 0;
  [[nodiscard]] virtual replica::Replica::Status status() const = 0;
  [[nodiscard]] virtual ClusterId cluster() const = 0;
  // The ids of members of other keyspaces who are reached at one of these URLs, but for those that this
  // keyspace has removed: a machine is one node in all of them.
  [[nodiscard]] virtual std::vector<NodeId> known_at(const std::vector<std::string>& /*peer_urls*/) const {
    return {};
  }
  // Calls when the engine holds no half of a command: at once, or soon.
  virtual void when_settled(std::move_only_function<void()> call) { call(); }
  [[nodiscard]] virtual Shards* shards() { return nullptr; }  // null: the keyspace can have none
  [[nodiscard]] virtual models::etcd::Statistics statistics() {
    return model().statistics();
  }  // with its shards
  // Bytes of the write-ahead log and state on disk.
  [[nodiscard]] virtual std::uint64_t bytes_on_disk() const = 0;

  // What every response's header needs. Worth overriding where status() copies a membership.
  struct Head {
    NodeId self;
    NodeId leader;
    Epoch epoch;
    bool learner = false;
  };
  [[nodiscard]] virtual Head head() const {
    const auto now = status();
    const Member* me = now.membership.find(now.self);
    return {now.self, now.leader, now.epoch, me != nullptr && me->role == Role::learner};
  }
  // Gives back the space of what was deleted; `done` is called when that is over.
  virtual void defragment(std::function<void(storage::IoResult<void>)> done) { done({}); }
  // A backup that has every write which was acknowledged before this call. `content` is called once that is
  // so.
  [[nodiscard]] virtual backup::StreamPtr backup_file(std::function<backup::StreamPtr()> content) {
    return backup::sealed({.model = "etcd"}, content());
  }
  // Reading all of the state showed that it is not whole.
  virtual void damaged(const std::string& /*what*/) {}
  // How large the state may become, in Statistics::bytes; 0: there is no bound.
  [[nodiscard]] virtual std::uint64_t quota() const { return 0; }
  // What the state may grow to: the quota, or what the disk has room for.
  [[nodiscard]] virtual std::uint64_t most_state_bytes() const { return quota() != 0 ? quota() : INT64_MAX; }
  // Whether this node has room for so many bytes more. If not, it raises the NOSPACE alarm.
  [[nodiscard]] virtual bool has_room(std::uint64_t bytes) const {
    return quota() == 0 || const_cast<Backend&>(*this).statistics().bytes + bytes < quota();
  }
  // Whether every member would follow a log with such an ability of the model; else who would not.
  [[nodiscard]] virtual std::expected<void, std::string> all_able(const std::string& /*ability*/) const {
    return {};
  }
  // Tells why the release 0.MINOR can not take the cluster's data. The text is empty if it can.
  virtual void check_downgrade(int /*minor*/, std::move_only_function<void(std::string)> done) { done({}); }
  [[nodiscard]] virtual bool managed() const { return false; }  // a pool chooses its members
  // Further metrics of the node in Prometheus' text form, for /metrics.
  virtual void write_metrics(std::string&) const {}
  // The verifiable log: a command with a receipt, and what is below /log/. False: the request is not
  // answered.
  virtual void prove(Bytes /*command*/, replica::ProveDone done) {
    done(std::unexpected(replica::Failure::invalid), std::unexpected("there is no verifiable log"));
  }
  virtual bool serve_log(http::Exchange& /*exchange*/) { return false; }
};

}  // namespace quorate::api::etcd
