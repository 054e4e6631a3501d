#include "etcd/service/shard/sharding.h"

#include <algorithm>
#include <utility>

#include "api/proto/shards.pb.h"
#include "core/codec.h"
#include "etcd/api/errors.h"
#include "etcd/model/wire.h"
#include "etcd/service/shard/gateway_host.h"
#include "etcd/shard/gateway.h"
#include "etcd/shard/shard_model.h"
#include "registry/pool.h"

namespace quorate::server {
namespace {

using EtcdResult = models::etcd::Result;
using EtcdError = models::etcd::Error;

constexpr Duration between_shard_tendings = 250ms;
constexpr int most_keyspaces_across = 64;

shard::Settings gateway_settings(const Keyspace& config) {
  const ShardConfig& shards = config.shards;
  return {registry::for_shards(),
          std::max<Duration>(500ms, 2 * config.election_timeout),
          std::max<Duration>(4s, 8 * config.election_timeout),
          {shards.automatic, shards.least, shards.bytes, shards.load, true}};
}

EtcdResult stopped_result() {
  return {EtcdError::unavailable, 0, Bytes::literal(api::etcd::fault::stopped.text)};
}
EtcdResult result_with(const google::protobuf::MessageLite& response) {
  return {EtcdError::none, 0, Bytes::adopt(response.SerializeAsString())};
}

// A completion that is also called if the work for it is dropped.
template <class T>
class Owed {
 public:
  Owed(std::move_only_function<void(T)> done, T otherwise)
      : done_(std::move(done)), otherwise_(std::move(otherwise)) {}
  Owed(Owed&& other) noexcept
      : done_(std::exchange(other.done_, nullptr)), otherwise_(std::move(other.otherwise_)) {}
  Owed& operator=(Owed&&) = delete;
  ~Owed() {
    if (done_) done_(std::move(otherwise_));
  }
  void operator()(T value) { std::exchange(done_, nullptr)(std::move(value)); }

 private:
  std::move_only_function<void(T)> done_;
  T otherwise_;
};

class RealSharding final : public Sharding {
 public:
  explicit RealSharding(const Served& served)
      : keyspace_(served.keyspace),
        cluster_(served.node.cluster()),
        settings_(gateway_settings(served.config)),
        host_(served, settings_.patience),
        root_(static_cast<shard::Sequencer&>(*host_.model().extension())) {}
  ~RealSharding() override { RealSharding::stop(); }

  void start() override {
    root_.observe([this] {
      if (!std::exchange(stirred_, true)) shard::then(host_.after({}), [this](const auto&) { changed(); });
    });
    if (settings_.policy.automatic || !root_.untouched()) gateway();
  }
  void stop() override {
    if (!host_.closed()) root_.observe(nullptr);
    host_.close();
    if (gateway_) gateway_->close();
  }
  [[nodiscard]] std::vector<std::pair<std::uint64_t, std::string>> first_keys() const override {
    std::vector<std::pair<std::uint64_t, std::string>> all;
    if (!active()) return all;
    for (const shard::Shard* each : root_.shards()) all.emplace_back(each->id, each->span.begin);
    return all;
  }
  [[nodiscard]] bool active() const override { return root_.sharded(); }
  [[nodiscard]] bool untouched() const override { return root_.untouched(); }
  [[nodiscard]] models::etcd::WatchHub& watches() override {
    return gateway_ || active() ? gateway().watches() : host_.model().watches();
  }

  // A write may reach the log just behind the switch to shards.
  void propose(Bytes command, replica::Done done) override {
    if (active() && is_for_gateway(command)) return execute(std::move(command), std::move(done));
    if (active()) return keyspace_.propose(std::move(command), std::move(done));
    keyspace_.propose(command,
                      [this, command, done = std::move(done)](replica::Outcome<Bytes> outcome) mutable {
                        const auto result = codec::decode<EtcdResult>(outcome.value_or(Bytes()));
                        if (!result || result->error != EtcdError::sharded) return done(std::move(outcome));
                        execute(std::move(command), std::move(done));
                      });
  }
  void execute(Bytes command, replica::Done done) {
    answer([&] { return gateway().execute(std::move(command)); },
           [done = std::move(done)](const EtcdResult& result) mutable { done(codec::encode(result)); });
  }

  [[nodiscard]] replica::ReadDone behind_holder(replica::ReadDone done) override {
    return [this, done = std::move(done)](replica::Outcome<Index> fresh) mutable {
      if (!fresh || root_.untouched() || active()) return done(fresh);
      Owed<bool> owed(
          [fresh, done = std::move(done)](bool free) mutable {
            free ? done(fresh) : done(std::unexpected(replica::Failure::timed_out));
          },
          false);
      if (!host_.closed()) shard::then(gateway().transactions().line().await_readable(), std::move(owed));
    };
  }

  [[nodiscard]] models::etcd::Statistics statistics() override {
    models::etcd::Statistics all = host_.model().statistics();
    if (!active()) return all;
    all.keys = static_cast<std::uint64_t>(gateway().keeper().keys());
    all.bytes = static_cast<std::uint64_t>(gateway().keeper().bytes());
    all.watchers = watches().size();
    return all;
  }

  void read(const etcdserverpb::RangeRequest& request, Done done) override {
    answer([&] { return gateway().reads().range(request); }, std::move(done));
  }
  void read(const etcdserverpb::TxnRequest& request, Done done) override {
    answer([&] { return gateway().reads().txn(request); }, std::move(done));
  }
  void hash_kv(std::int64_t revision, Done done) override {
    answer([&] { return gateway().reads().hash(revision); }, std::move(done));
  }
  void lease_keys(const models::etcd::Caller& caller, std::int64_t lease, Done done) override {
    answer([&] { return keys_of(shard::Who::of(caller), lease); }, std::move(done));
  }
  void gather(std::move_only_function<void(Gathered)> done) override {
    Owed<Gathered> owed(std::move(done), std::unexpected(stopped_result()));
    if (!host_.closed()) shard::then(gathered(), std::move(owed));
  }
  void list(Done done) override {
    answer([&] { return listed(); }, std::move(done));
  }
  void change(const quoratepb::ShardChangeRequest& request, Done done) override {
    answer([&] { return changed_by(request); }, std::move(done));
  }
  void hold(const models::etcd::Caller& caller, const quoratepb::ShardHoldRequest& request,
            Done done) override {
    answer([&] { return held(shard::Who::of(caller), request); }, std::move(done));
  }
  void conclude(const quoratepb::ShardConcludeRequest& request, Done done) override {
    answer([&] { return concluded(request); }, std::move(done));
  }

 private:
  static bool is_for_gateway(const Bytes& command) {
    using models::etcd::Op;
    std::string_view rest = command.view();
    models::etcd::Caller caller;
    if (!take_caller(rest, caller) || rest.empty()) return false;
    const auto op = static_cast<Op>(rest.front());
    const bool of_lease = op == Op::lease_revoke || op == Op::lease_keep_alive;
    return (op >= Op::put && op <= Op::compact) || (of_lease && !caller.user.empty());
  }

  template <class Begin>
  void answer(Begin begin, Done done) {
    Owed<EtcdResult> owed(std::move(done), stopped_result());
    if (!host_.closed()) shard::then(begin(), std::move(owed));
  }

  shard::Gateway& gateway() {
    if (!gateway_) {
      gateway_ = std::make_unique<shard::Gateway>(host_, settings_);
      tend();
    }
    return *gateway_;
  }
  void changed() {
    stirred_ = false;
    gateway().changed();
  }
  shard::Future<shard::Nothing> tend() {
    for (;;) {
      co_await host_.after(between_shard_tendings);
      gateway_->tend();
    }
    co_return shard::Nothing();
  }

  shard::Future<Gathered> gathered() {
    const auto begun = co_await gateway().begin_export();
    if (!begun) co_return std::unexpected(begun.error());
    Whole whole{(*begun)->rest(), nullptr};
    whole.next = [this, exported = *begun](Whole::Take take) {
      host_.closed() ? take(std::unexpected(stopped_result())) : void(read_on(exported, std::move(take)));
    };
    co_return whole;
  }
  static shard::Future<shard::Nothing> read_on(std::shared_ptr<shard::Export> exported, Whole::Take take) {
    using Taken = std::expected<Whole::Part, EtcdResult>;
    Owed<Taken> owed(std::move(take), std::unexpected(stopped_result()));
    const auto read = co_await exported->next();
    Whole::Part part{{}, read && read->last};
    for (std::size_t i = 0; read && i < read->events.size(); ++i) {
      const shard::Event& event = read->events[i];
      part.events.push_back({event.at, event.deleted, event.key, event.tail});
    }
    owed(read ? Taken(std::move(part)) : std::unexpected(read.error()));
    co_return shard::Nothing();
  }

  shard::Future<EtcdResult> keys_of(shard::Who who, std::int64_t lease) {
    if (lease == 0 && !gateway().restricts(who)) co_return EtcdResult();
    const auto keys = co_await gateway().lease_keys(who, lease);
    if (!keys) co_return keys.error();
    std::string body;
    for (std::size_t i = 0; lease != 0 && i < keys->size(); ++i)
      models::etcd::wire::append_message(body, 5, (*keys)[i]);
    co_return EtcdResult{EtcdError::none, 0, Bytes::adopt(std::move(body))};
  }

  shard::Future<EtcdResult> listed() {
    quoratepb::ShardListResponse response;
    if (!active()) co_return result_with(response);
    const auto shards = co_await gateway().list();
    auto asked =
        host_.at_home([](const ShardGroups& groups, replica::Done tell) { groups.places(std::move(tell)); });
    const auto told = co_await asked;
    quoratepb::ShardListResponse places;
    if (told && !shard::parse(told->view(), places)) places.Clear();
    std::map<std::uint64_t, quoratepb::Shard> by_id;
    for (const quoratepb::Shard& each : places.shards()) by_id[each.id()] = each;
    for (const auto& each : shards) {
      quoratepb::Shard& to = *response.add_shards() = by_id[each.shard.id];
      to.set_id(each.shard.id);
      to.set_begin(each.shard.span.begin);
      to.set_end(each.shard.span.end);
      to.set_keys(each.standing.keys);
      to.set_bytes(each.standing.bytes);
      to.set_requests_a_second(each.load);
    }
    co_return result_with(response);
  }

  shard::Future<EtcdResult> changed_by(quoratepb::ShardChangeRequest request) {
    std::optional<shard::Future<std::string>> changing;
    if (request.has_split())
      changing = gateway().split({request.split().keys().begin(), request.split().keys().end()});
    // The first shard begins with the empty key, and only the first group is before it.
    if (request.has_merge())
      changing = request.merge().empty() ? gateway().bring_home() : gateway().merge(request.merge());
    if (request.has_move() && !root_.serves(request.move().shard()))
      co_return shard::refusal("there is no such shard: `quorate shard list` shows them");
    if (request.has_move()) {
      changing =
          objection_in(host_.at_home([move = request.move()](const ShardGroups& groups, replica::Done tell) {
            groups.move(move, std::move(tell));
          }));
    }
    if (!changing) co_return shard::refusal("the request names no change that this release knows");
    const std::string objection = co_await *changing;
    co_return objection.empty() ? EtcdResult() : shard::refusal(objection);
  }

  // The keyspaces by their serials, which a new keyspace of the same name does not have.
  shard::Future<shard::Or<std::vector<shard::Foreign>>> foreign(std::vector<quoratepb::ShardHeld> parts) {
    std::vector<shard::Foreign> found;
    if (root_.untouched()) co_return std::unexpected(shard::refusal("this keyspace holds no transaction"));
    if (parts.empty()) co_return found;
    std::vector<std::string> names;
    for (const auto& part : parts) names.push_back(part.keyspace());
    auto asked = host_.at_home(
        [names](const ShardGroups& groups, replica::Done tell) { groups.serials(names, std::move(tell)); });
    const auto told = co_await asked;
    const auto serials = codec::decode<std::vector<std::uint64_t>>(told.value_or(Bytes()));
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (!serials || (*serials)[i] == 0)
        co_return std::unexpected(shard::refusal("the pool has no other keyspace '" +
                                                 one_line(names[i].substr(0, 64)) + "' with etcd's model"));
      found.push_back({(*serials)[i], parts[i].revision()});
    }
    co_return found;
  }

  shard::Future<EtcdResult> held(shard::Who who, quoratepb::ShardHoldRequest request) {
    if (request.secret().size() < 16 || request.secret().size() > 64)
      co_return shard::refusal("the secret of a transaction has 16 to 64 bytes");
    if (request.has_first() && request.first().keyspace() >= keyspace_.name())
      co_return shard::refusal("keyspaces are held in the order of their names");
    const EtcdResult admitted = co_await gateway().transactions().admit(who, request.txn());
    if (admitted.error != EtcdError::none) co_return admitted;
    std::vector<quoratepb::ShardHeld> parts;
    if (request.has_first()) parts.push_back(request.first());
    const auto first = co_await foreign(std::move(parts));
    if (!first) co_return first.error();
    const auto leader = first->empty() ? std::nullopt : std::optional(first->front());
    const auto holding = co_await gateway().hold(who, request.txn(), request.secret(), leader);
    if (!holding) co_return holding.error();
    quoratepb::ShardHoldResponse response;
    response.set_keyspace(keyspace_.name());
    response.set_cluster(cluster_.value);
    response.set_revision(holding->revision);
    response.set_compares_hold(holding->compares_hold);
    response.set_success_refusal(api::etcd::status_of(holding->on_success).message);
    response.set_failure_refusal(api::etcd::status_of(holding->on_failure).message);
    co_return result_with(response);
  }

  shard::Future<EtcdResult> concluded(quoratepb::ShardConcludeRequest request) {
    if (request.others_size() >= most_keyspaces_across)
      co_return shard::refusal("a transaction has at most 64 keyspaces");
    std::vector<quoratepb::ShardHeld> parts(request.others().begin(), request.others().end());
    const auto others = co_await foreign(std::move(parts));
    if (!others) co_return others.error();
    const shard::Transactions::Conclusion conclusion{request.secret(), request.commit(), request.succeeded(),
                                                     *others};
    const auto written = co_await gateway().transactions().conclude(conclusion);
    if (written && written->error != EtcdError::none) co_return *written;
    quoratepb::ShardConcludeResponse response;
    response.set_committed(written.has_value());
    if (written && shard::parse(written->body.view(), *response.mutable_txn()))
      response.mutable_txn()->mutable_header()->set_revision(written->revision);
    co_return result_with(response);
  }

  runtime::Keyspace& keyspace_;
  const ClusterId cluster_;
  const shard::Settings settings_;
  GatewayHost host_;
  shard::Sequencer& root_;
  std::unique_ptr<shard::Gateway> gateway_;
  bool stirred_ = false;
};

}  // namespace

std::unique_ptr<Sharding> Sharding::create(const Served& served) {
  return std::make_unique<RealSharding>(served);
}

}  // namespace quorate::server
