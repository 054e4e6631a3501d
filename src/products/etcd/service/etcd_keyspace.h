// Connects etcd's API and its background work (api/etcd) to a node's keyspace and listeners.
#pragma once

#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "backup/log.h"
#include "etcd/api/backend.h"
#include "etcd/api/etcd_api.h"
#include "etcd/api/upkeep.h"
#include "etcd/model/signed_batch.h"
#include "etcd/service/shard/sharding.h"
#include "runtime/node.h"
#include "server/downgrade.h"
#include "server/far/far_keyspace.h"
#include "server/listeners.h"
#include "server/proof/pages.h"
#include "server/proof/settings.h"

namespace quorate::server {

[[nodiscard]] std::string etcd_objection(const Keyspace& keyspace);  // see DataModel::objection

extern const backup::Format etcd_backup;

class EtcdKeyspace final : public Service, private api::etcd::Backend {
 public:
  explicit EtcdKeyspace(const Served& served);
  ~EtcdKeyspace() override;

  [[nodiscard]] std::expected<void, std::string> listen() override;
  void start(std::function<void()> ready) override;
  void shutdown(std::function<void()> done) override;
  void quota_changed() override;
  [[nodiscard]] runtime::Keyspace& keyspace() override { return keyspace_; }
  [[nodiscard]] backup::StreamPtr begin_backup(backup::Label label) override {
    return backup::of_log(keyspace_, std::move(label), [this] { return api_->backup_content(); });
  }

 private:
  void propose(Bytes command, replica::Done done) override {
    sharding_->untouched() ? keyspace_.propose(std::move(command), std::move(done))
                           : sharding_->propose(std::move(command), std::move(done));
  }
  [[nodiscard]] api::etcd::Shards* shards() override { return sharding_.get(); }
  [[nodiscard]] models::etcd::Statistics statistics() override { return sharding_->statistics(); }
  void read(replicated_log::ReadMode mode, replica::ReadDone done) override {
    keyspace_.read(mode, std::move(done));
  }
  void reconfigure(std::vector<Member> base, std::vector<Member> members, replica::Done done) override {
    keyspace_.reconfigure(std::move(base), std::move(members), std::move(done));
  }
  void transfer(NodeId to, replica::Done done) override { keyspace_.transfer(to, std::move(done)); }
  [[nodiscard]] models::etcd::EtcdModel& model() override {
    return static_cast<models::etcd::EtcdModel&>(keyspace_.model());
  }
  [[nodiscard]] storage::Engine& engine() override { return keyspace_.engine(); }
  void when_settled(std::move_only_function<void()> call) override {
    keyspace_.when_settled(std::move(call));
  }
  [[nodiscard]] replica::Replica::Status status() const override { return keyspace_.status(); }
  [[nodiscard]] ClusterId cluster() const override { return node_.cluster(); }
  [[nodiscard]] std::vector<NodeId> known_at(const std::vector<std::string>& peer_urls) const override {
    return node_.known_at(peer_urls, keyspace_);
  }
  [[nodiscard]] std::uint64_t bytes_on_disk() const override { return node_.bytes_on_disk(); }
  void check_downgrade(int minor, std::move_only_function<void(std::string)> done) override {
    server::check_downgrade(node_, listeners_.admin().premises().pool, minor, std::move(done));
  }
  [[nodiscard]] Head head() const override {
    // A seat that serves as a learner is a gateway. It has caught up, and is as ready as a voter.
    return {keyspace_.self(), keyspace_.leader(), keyspace_.epoch(),
            keyspace_.learner() && !keyspace_.seated()};
  }
  void defragment(std::function<void(storage::IoResult<void>)> done) override {
    keyspace_.checkpoint();  // what was just deleted is to be given back too
    keyspace_.when_settled([this, done = std::move(done)]() mutable {
      // It may outlast this keyspace, and what `done` holds must not.
      const auto waiting = defragmenting_.insert(defragmenting_.end(), std::move(done));
      node_.compact_state(keyspace_.engine(),
                          [this, waiting, alive = std::weak_ptr(alive_)](storage::IoResult<void> result) {
                            if (alive.expired()) return;
                            const auto tell = std::move(*waiting);
                            defragmenting_.erase(waiting);
                            tell(std::move(result));
                          });
    });
  }
  [[nodiscard]] backup::StreamPtr backup_file(std::function<backup::StreamPtr()> content) override {
    return backup::of_log(keyspace_, backup::label_for(node_, config_, false), std::move(content));
  }
  void damaged(const std::string& what) override;
  [[nodiscard]] std::uint64_t quota() const override { return config_.quota; }
  [[nodiscard]] std::uint64_t most_state_bytes() const override;
  [[nodiscard]] bool has_room(std::uint64_t bytes) const override {
    return !node_.low_on_space() && Backend::has_room(bytes);
  }
  [[nodiscard]] std::expected<void, std::string> all_able(const std::string& ability) const override {
    // Every release with a Byzantine protocol has signed clients. A traitor must not be able to deny it.
    if (keyspace_.byzantine() && ability == models::etcd::signed_clients_ability) return {};
    return node_.all_able(keyspace_, ability);
  }
  [[nodiscard]] bool managed() const override { return managed_(); }
  void write_metrics(std::string& out) const override;
  void prove(Bytes command, replica::ProveDone done) override {
    keyspace_.prove(std::move(command), std::move(done));
  }
  bool serve_log(http::Exchange& exchange) override { return serve_log_page(keyspace_, exchange); }
  [[nodiscard]] replica::ReadLevel usual_level() const override { return config_.reads; }
  void read_at(const replica::ReadLevel& level, replica::ReadDone done) override {
    using enum replica::ReadLevel::Kind;
    if (level.kind == linearizable || level.kind == lease) done = sharding_->behind_holder(std::move(done));
    server::read_at(keyspace_, level, [this] { return model().revision(); }, std::move(done));
  }
  void tell_admin_service();
  [[nodiscard]] std::string why_no_change(const std::string& keyspace, const std::string& protocol);

  runtime::Node& node_;
  runtime::Keyspace& keyspace_;
  const Config& node_config_;
  const Keyspace& config_;
  std::function<bool()> managed_;
  const bool reopened_;
  const http::Limits limits_;
  std::unique_ptr<Sharding> sharding_;
  api::etcd::Upkeep upkeep_;
  std::unique_ptr<api::etcd::EtcdApi> api_;
  Listeners listeners_;
  std::list<std::function<void(storage::IoResult<void>)>> defragmenting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
