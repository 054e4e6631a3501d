#include "etcd/shard/testing/world.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/shard/shard_model.h"
#include "registry/pool.h"

namespace quorate::shard::testing {
namespace {

using replica::Failure;

constexpr Duration one_try = 300ms;

template <class Message>
void alter(Bytes& bytes, const std::function<void(Message&)>& change) {
  if (!change) return;
  Message message = codec::decode<Message>(bytes).value();
  change(message);
  bytes = codec::encode(message);
}

}  // namespace

// ---- Groups.

Group::Group(World& world, Make make) : world_(world), make_(std::move(make)) {
  for (std::size_t i = 0; i < replicas; ++i) restart(i);
}

void Group::restart(std::size_t index) {
  Replica& replica = replicas_[index];
  replica.model = make_();
  replica.home->crash();
  replica.engine = replica.home->open_live().value();
  replica.txn = std::make_unique<storage::Transaction>(*replica.engine);
  replica.applied = replica.flushed;
  replica.half_done = false;
  replica.waiting.clear();
  replica.model->open(*replica.engine);
  spread();
}

void Group::spread() {
  for (std::size_t i = 0; i < replicas; ++i) {
    if (!std::exchange(replicas_[i].due, true)) world_.at(world_.delay(), [this, i] { apply(i); });
  }
}

void Group::apply(std::size_t index) {
  Replica& replica = replicas_[index];
  replica.pace.refill(world_.rng.chance(0.05) ? 6 : 10'000);
  while (replica.applied < log_.size()) {
    const auto result = replica.half_done
                            ? replica.model->go_on()
                            : replica.model->begin_at({}, log_[replica.applied], *replica.txn, replica.pace);
    replica.half_done = !result;
    if (!result) return world_.at(50us, [this, index] { apply(index); });
    const std::pair outcome(*result, replica.model->digest());
    if (replica.applied == outcomes_.size()) outcomes_.push_back(outcome);
    if (outcomes_[replica.applied++] != outcome) world_.fail("replicas differ");
  }
  replica.due = false;
  replica.model->settle(*replica.txn);
  replica.model->committed(Index(replica.applied));
  if (world_.rng.chance(0.03) && replica.engine->flush()) replica.flushed = replica.applied;
  for (auto& [length, call] : std::exchange(replica.waiting, {}))
    call(length == 0 ? Bytes() : outcomes_[length - 1].first);
}

void Group::when_applied(std::size_t index, std::function<void(Bytes)> call) {
  Replica& replica = replicas_[index];
  if (replica.applied == log_.size() && !replica.due) return call(Bytes());
  replica.waiting.emplace(log_.size(), std::move(call));
}

void Group::tick(std::size_t leader) {
  if (!has_quorum || dropped) return;
  if (auto command = model(leader).periodic({NodeId(leader + 1), 1, world_.now.time_since_epoch()}))
    append(*command);
}

std::string Group::audit() {
  for (const Replica& replica : replicas_) {
    if (replica.half_done) continue;
    if (const auto flaw = storage::inspect(*replica.engine, *replica.model->inspection())) return *flaw;
  }
  return {};
}

// ---- Nodes.

void Node::start() {
  gateway = std::make_unique<Gateway>(*this, world_.settings);
  root().observe([this, its = life] {
    world_.at({}, [this, its] {
      if (its == life) gateway->changed();
    });
  });
  tend(life);
}

void Node::tend(std::uint64_t its_life) {
  world_.at(250ms, [this, its_life] {
    if (its_life != life) return;
    gateway->tend();
    tend(its_life);
  });
}

void Node::crash() {
  if (!gateway) return;
  ++life;
  std::exchange(waiting_, {}).clear();
  gateway->close();
  gateway.reset();
  keyspace_.root->restart(index_);
}

Instant Node::now() const { return world_.now; }
etcd::EtcdModel& Node::model() { return static_cast<etcd::EtcdModel&>(keyspace_.root->model(index_)); }
bool Node::leads() const { return keyspace_.leader == index_ || keyspace_.leader >= Group::replicas; }

void Node::answer(std::uint64_t id, Duration in, Answer answer) {
  world_.at(in, [this, id, answer = std::move(answer)] {
    if (auto waiting = waiting_.extract(id)) waiting.mapped()(answer);
  });
}

Future<Host::Answer> Node::after(Duration time) {
  answer(++last_id_, time, Bytes());
  return waiting_[last_id_].future();
}

// A command that is held up may reach the log long after its sender has given up.
Future<Host::Answer> Node::call(Group* group, std::size_t replica, Way way, Bytes request,
                                std::function<void(Bytes&)> tamper) {
  const std::uint64_t id = ++last_id_;
  const bool doubt = way == Way::command && !world_.tamper.hides_doubt;
  answer(id, one_try, std::unexpected(doubt ? Failure::timed_out : Failure::no_leader));
  const auto lost = [this] { return world_.lossy && world_.rng.chance(0.004); };
  const Duration held_up = way == Way::command && lost() ? world_.rng.between(100ms, 1500ms) : Duration();
  world_.at(world_.delay() + held_up, [=, this] {
    if (group == nullptr || group->dropped) return answer(id, 1ms, std::unexpected(Failure::invalid));
    ++group->requests;
    if (lost() || (!group->has_quorum && way != Way::nearest)) return;
    const auto reply = [=, this](Bytes result) {
      if (way != Way::command && !request.empty()) result = group->model(replica).query(request);
      if (tamper) tamper(result);
      if (!lost()) answer(id, world_.delay(), std::move(result));
    };
    if (way == Way::command) group->append(request);
    way == Way::nearest ? reply({}) : group->when_applied(replica, reply);
  });
  return waiting_[id].future();
}

Future<Host::Answer> Node::propose(Bytes command) {
  const bool own = command.view().starts_with(static_cast<char>(etcd::Op::extension));
  return call(keyspace_.root.get(), index_, Way::command, std::move(command), [this, own](Bytes& answer) {
    if (own && world_.tamper.root_reply)
      alter<Result>(answer, [this](Result& result) { alter(result.body, world_.tamper.root_reply); });
  });
}

Future<Host::Answer> Node::refresh() { return call(keyspace_.root.get(), index_, Way::fresh, {}, nullptr); }

Future<Host::Answer> Node::send(ShardId shard, Way way, Bytes request) {
  way == Way::command ? alter(request, world_.tamper.command) : alter(request, world_.tamper.query);
  bool votes = false;
  if (world_.tamper.vote && way == Way::command) {
    const ShardCommand command = codec::decode<ShardCommand>(request).value();
    const auto* deliver = std::get_if<Deliver>(&command);
    votes = deliver != nullptr && !deliver->works.empty() &&
            std::holds_alternative<Prepare>(deliver->works[0].job);
  }
  const auto group = keyspace_.shards.find(shard);
  return call(group == keyspace_.shards.end() ? nullptr : group->second.get(),
              world_.rng.below(Group::replicas), way, std::move(request), [this, votes](Bytes& answer) {
                if (votes) alter(answer, world_.tamper.vote);
              });
}

Future<Host::Answer> Node::send_abroad(std::uint64_t keyspace, Bytes command) {
  return call(world_.keyspaces.at(keyspace - 1)->root.get(), world_.rng.below(Group::replicas), Way::command,
              std::move(command), nullptr);
}

Future<std::string> Node::permit_shards() {
  co_await after(1ms);
  co_return std::string();
}

Future<std::string> Node::create_group(ShardId shard) {
  co_await after(10ms);
  if (!keyspace_.shards.contains(shard)) {
    keyspace_.shards[shard] = std::make_unique<Group>(
        world_, [commit = world_.settings.commit] { return std::make_unique<ShardModel>(commit); });
  }
  co_return std::string();
}

void Node::keep_groups(std::map<ShardId, std::uint64_t> kept, ShardId below) {
  for (const auto& [shard, group] : keyspace_.shards)
    group->dropped = group->dropped || (shard < below && !kept.contains(shard));
}

Future<Result> Node::execute(Bytes command) {
  Result result{Error::sharded, 0, {}};
  if (!root().sharded()) {
    const Answer answered = co_await propose(command);
    result = answered ? codec::decode<Result>(*answered).value() : no_sequencer();
  }
  if (result.error == Error::sharded) result = co_await gateway->execute(command);
  co_return result;
}

Future<bool> Node::barrier() {
  const Answer fresh = co_await refresh();
  if (!fresh || world_.tamper.reads_pass_holders) co_return fresh.has_value();
  const bool free = co_await gateway->transactions().line().await_readable();
  co_return free;
}

Future<Result> Node::read(etcdserverpb::TxnRequest txn) {
  const bool fresh = co_await barrier();
  if (!fresh) co_return no_sequencer();
  if (!root().sharded()) co_return model().read_txn(txn);
  Result result = co_await gateway->reads().txn(txn);
  co_return result;
}

Future<Result> Node::read(etcdserverpb::RangeRequest range) {
  const bool fresh = co_await barrier();
  if (!fresh) co_return no_sequencer();
  if (!root().sharded()) co_return model().range(range);
  Result result = co_await gateway->reads().range(range);
  co_return result;
}

// ---- The world.

World::World(std::uint64_t seed, std::size_t count, Policy policy, Tamper its_tamper)
    : rng(seed), settings{registry::for_shards(), 200ms, 1500ms, policy}, tamper(std::move(its_tamper)) {
  for (std::size_t k = 0; k < count; ++k) {
    Keyspace& keyspace = *keyspaces.emplace_back(std::make_unique<Keyspace>());
    keyspace.root = std::make_unique<Group>(*this, [] {
      return etcd::EtcdModel::create(64U << 20U, std::make_unique<Sequencer>(registry::for_shards()));
    });
    for (std::size_t i = 0; i < Group::replicas; ++i)
      keyspace.nodes.emplace_back(std::make_unique<Node>(*this, keyspace, i))->start();
  }
  tick();
}

World::~World() {
  for (const auto& keyspace : keyspaces) {
    for (const auto& node : keyspace->nodes) node->crash();
  }
  while (!events_.empty()) events_.extract(events_.begin());
}

void World::tick() {
  for (const auto& keyspace : keyspaces) {
    keyspace->root->tick(keyspace->leader % Group::replicas);
    for (const auto& [shard, group] : keyspace->shards) group->tick(0);
  }
  at(250ms, [this] { tick(); });
}

Future<Nothing> World::sleep(Duration time) {
  Promise<Nothing> promise;
  Future<Nothing> future = promise.future();
  at(time, [promise = std::move(promise)]() mutable { promise({}); });
  return future;
}

Duration World::delay() {
  return lossy && rng.chance(0.02) ? rng.between(1ms, 30ms) : rng.between(100us, 1500us);
}

bool World::run_until(const std::function<bool()>& done, Duration most) {
  for (const Instant end = now + most; !done();) {
    if (events_.begin()->first > end) {
      now = end;
      return false;
    }
    auto event = events_.extract(events_.begin());
    now = event.key();
    event.mapped()();
  }
  return true;
}

void World::harm() {
  Keyspace& keyspace = *keyspaces[rng.below(keyspaces.size())];
  std::vector<Group*> groups;
  for (const auto& [shard, group] : keyspace.shards) {
    if (!group->dropped) groups.push_back(group.get());
  }
  const Duration lasts = rng.between(1ms, rng.chance(0.2) ? 2000ms : 300ms);
  const std::uint64_t kind = rng.below(10);
  Node& node = *keyspace.nodes[rng.below(Group::replicas)];
  if (kind < 4 && node.gateway) {
    node.crash();
    at(lasts, [&node] { node.start(); });
  } else if (kind < 6) {
    keyspace.leader = rng.below(Group::replicas + 1);  // the last: all believe that they lead
  } else if (kind < 8 && !groups.empty()) {
    groups[rng.below(groups.size())]->restart(rng.below(Group::replicas));
  } else {
    groups.push_back(keyspace.root.get());
    Group* group = groups[rng.below(groups.size())];
    group->has_quorum = false;
    at(lasts, [group] { group->has_quorum = true; });
  }
}

std::string World::audit() {
  for (const auto& keyspace : keyspaces) {
    if (const std::string flaw = keyspace->root->audit(); !flaw.empty()) return "the first group: " + flaw;
    for (const auto& [shard, group] : keyspace->shards) {
      if (const std::string flaw = group->audit(); !flaw.empty())
        return "shard " + std::to_string(shard) + ": " + flaw;
    }
  }
  return failure;
}

}  // namespace quorate::shard::testing
