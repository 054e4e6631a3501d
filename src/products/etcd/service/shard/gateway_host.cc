#include "etcd/service/shard/gateway_host.h"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <spdlog/spdlog.h>

#include "etcd/model/downgrade.h"
#include "etcd/model/signers.h"

namespace quorate::server {

using shard::Future;

GatewayHost::GatewayHost(const Served& served, Duration patience)
    : node_(served.node),
      keyspace_(served.keyspace),
      model_(static_cast<models::etcd::EtcdModel&>(served.keyspace.model())),
      io_(served.io()),
      verifiable_(served.config.verifiable),
      groups_(std::make_shared<const ShardGroups>(
          ShardGroups{served.pool, served.config.name, served.config.shards.replicas, 2 * patience})) {}

void GatewayHost::close() {
  alive_.reset();
  std::exchange(waiting_, {}).clear();
}

GatewayHost::Expected GatewayHost::expect() {
  const std::uint64_t id = ++last_id_;
  return {waiting_[id].future(), [this, id, &io = io_, alive = std::weak_ptr(alive_)](Answer answer) {
            if (alive.expired()) return;
            boost::asio::post(io, [this, id, alive, answer = std::move(answer)]() mutable {
              if (!alive.expired()) waiting_.extract(id).mapped()(std::move(answer));
            });
          }};
}

Future<shard::Host::Answer> GatewayHost::at_home(
    std::move_only_function<void(const ShardGroups&, replica::Done)> work) {
  Expected expected = expect();
  node_.post([groups = groups_, work = std::move(work), tell = std::move(expected.tell)]() mutable {
    work(*groups, std::move(tell));
  });
  return expected.future;
}

Instant GatewayHost::now() const { return Instant(std::chrono::steady_clock::now().time_since_epoch()); }

Future<shard::Host::Answer> GatewayHost::after(Duration time) {
  Expected expected = expect();
  if (time == Duration()) {
    expected.tell(Bytes());
    return expected.future;
  }
  auto timer = std::make_unique<boost::asio::steady_timer>(io_, time);
  boost::asio::steady_timer& armed = *timer;
  armed.async_wait(
      [timer = std::move(timer), tell = std::move(expected.tell)](const auto&) mutable { tell(Bytes()); });
  return expected.future;
}

void GatewayHost::warn(const std::string& words) {
  spdlog::warn("keyspace {}: {}", groups_->keyspace, words);
}

Future<shard::Host::Answer> GatewayHost::propose(Bytes command) {
  Expected expected = expect();
  keyspace_.propose(std::move(command), std::move(expected.tell));
  return expected.future;
}

Future<shard::Host::Answer> GatewayHost::refresh() {
  Expected expected = expect();
  keyspace_.read(replicated_log::ReadMode::quorum,
                 [tell = std::move(expected.tell)](replica::Outcome<Index> fresh) mutable {
                   fresh ? tell(Bytes()) : tell(std::unexpected(fresh.error()));
                 });
  return expected.future;
}

Future<shard::Host::Answer> GatewayHost::send(shard::ShardId id, Way way, Bytes request) {
  using Kind = cluster::Asked::Kind;
  const Kind kind = way == Way::command   ? Kind::command
                    : way == Way::nearest ? Kind::local_query
                                          : Kind::settled_query;
  return at_home([id, kind, request = std::move(request)](const ShardGroups& groups, replica::Done tell) {
    groups.send(id, kind, request, std::move(tell));
  });
}

Future<shard::Host::Answer> GatewayHost::send_abroad(std::uint64_t keyspace, Bytes command) {
  return at_home([keyspace, command = std::move(command)](const ShardGroups& groups, replica::Done tell) {
    groups.send_abroad(keyspace, command, std::move(tell));
  });
}

Future<std::string> objection_in(Future<shard::Host::Answer> told) {
  const shard::Host::Answer answer = co_await told;
  co_return answer ? answer->str() : replica::to_string(answer.error());
}

// Anybody is root in a keyspace without users. That makes nobody an operator where another keyspace has
// users.
bool GatewayHost::may_use_pool(bool is_root) {
  if (node_.seating() != nullptr) return true;
  if (model_.users().enabled()) return is_root;
  return std::ranges::none_of(node_.keyspaces(), [this](const runtime::Keyspace* each) {
    const auto* other = dynamic_cast<models::etcd::EtcdModel*>(&node_.keyspace(each->name())->model());
    return other != nullptr && other->users().enabled();
  });
}

Future<std::string> GatewayHost::permit_shards() {
  if (groups_->pool == nullptr) co_return "shards need a pool, and a node with a zoo.cfg is in none";
  // Only this keyspace's root gets here, and without users that is anybody.
  if (!may_use_pool(true))
    co_return "shards need a pool, and only the cluster's root may found one, with `quorate node token`";
  if (keyspace_.byzantine())
    co_return "shards trust their nodes, so their keyspace can not run " + keyspace_.protocol_name();
  if (model_.signers()->restricted())
    co_return "shards take no signed writes, and this keyspace takes no others";
  if (verifiable_) co_return "a verifiable keyspace has one log, and so no shards";
  if (!models::etcd::downgrade_target(model_.published()).empty()) co_return "a downgrade is under way";
  if (const auto able = node_.all_able(keyspace_, models::etcd::shards_ability); !able)
    co_return able.error();
  Future<std::string> permitted = objection_in(
      at_home([](const ShardGroups& groups, replica::Done tell) { groups.permit(std::move(tell)); }));
  std::string objection = co_await permitted;
  co_return objection;
}

Future<std::string> GatewayHost::create_group(shard::ShardId id) {
  return objection_in(
      at_home([id](const ShardGroups& groups, replica::Done tell) { groups.create(id, std::move(tell)); }));
}

// A gateway copies the first group, so there are none while that has keys.
void GatewayHost::keep_groups(std::map<shard::ShardId, std::uint64_t> kept, shard::ShardId below) {
  const auto& root = static_cast<shard::Sequencer&>(*model_.extension());
  const bool gateways = root.count() > 1 && root.state().bytes == 0 && !root.going_home();
  node_.post(
      [groups = groups_, kept = std::move(kept), below, gateways] { groups->keep(kept, below, gateways); });
}

}  // namespace quorate::server
