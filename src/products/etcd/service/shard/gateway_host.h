// The real host of a gateway. Each of its futures becomes ready in a turn of its own on the keyspace's lane.
#pragma once

#include <map>
#include <memory>

#include "etcd/service/shard/groups.h"
#include "etcd/shard/host.h"
#include "server/service.h"

namespace quorate::server {

class GatewayHost final : public shard::Host {
 public:
  GatewayHost(const Served& served, Duration patience);

  void close();  // drops every promise
  [[nodiscard]] bool closed() const { return !alive_; }
  // Runs `work(groups, tell)` on the home lane.
  shard::Future<Answer> at_home(std::move_only_function<void(const ShardGroups&, replica::Done)> work);

  [[nodiscard]] Instant now() const override;
  shard::Future<Answer> after(Duration time) override;
  void warn(const std::string& words) override;
  [[nodiscard]] models::etcd::EtcdModel& model() override { return model_; }
  [[nodiscard]] bool leads() const override { return keyspace_.leader() == keyspace_.self(); }
  shard::Future<Answer> propose(Bytes command) override;
  shard::Future<Answer> refresh() override;
  shard::Future<Answer> send(shard::ShardId id, Way way, Bytes request) override;
  shard::Future<Answer> send_abroad(std::uint64_t keyspace, Bytes command) override;
  [[nodiscard]] bool may_use_pool(bool is_root) override;
  shard::Future<std::string> permit_shards() override;
  shard::Future<std::string> create_group(shard::ShardId id) override;
  void keep_groups(std::map<shard::ShardId, std::uint64_t> kept, shard::ShardId below) override;

 private:
  struct Expected {
    shard::Future<Answer> future;
    replica::Done tell;  // from any thread, and also when this host is gone
  };
  Expected expect();

  runtime::Node& node_;
  runtime::Keyspace& keyspace_;
  models::etcd::EtcdModel& model_;
  boost::asio::io_context& io_;
  const bool verifiable_;
  const std::shared_ptr<const ShardGroups> groups_;
  std::map<std::uint64_t, shard::Promise<Answer>> waiting_;
  std::uint64_t last_id_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// The reason that a ShardGroups gives against a change, or nothing.
shard::Future<std::string> objection_in(shard::Future<shard::Host::Answer> told);

}  // namespace quorate::server
