// A simulator for shards. Gateways, sequencers and shards are the server's own code. A group's log is ideal,
// since other simulators judge the protocols; but its replicas lag, crash and read the log again, it may lose
// its quorum, and requests and answers are late or lost.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/rng.h"
#include "etcd/shard/gateway.h"
#include "storage/memory_engine.h"

namespace quorate::shard::testing {

// A broken part, as what it does to messages.
struct Tamper {
  std::function<void(ShardCommand&)> command{};
  std::function<void(Query&)> query{};
  std::function<void(Reply&)> vote{};
  std::function<void(RootReply&)> root_reply{};
  bool hides_doubt = false;  // a command without an answer is said not to have happened
  bool reads_pass_holders = false;
};

class World;

class Group {
 public:
  static constexpr std::size_t replicas = 3;
  using Make = std::function<std::unique_ptr<models::Model>()>;

  Group(World& world, Make make);
  void append(Bytes command) { log_.push_back(std::move(command)), spread(); }
  // Calls when that replica has all that the log has now, with the result of the last command.
  void when_applied(std::size_t replica, std::function<void(Bytes)> call);
  [[nodiscard]] models::Model& model(std::size_t replica) { return *replicas_[replica].model; }
  [[nodiscard]] const storage::Engine& engine(std::size_t replica) const {
    return *replicas_[replica].engine;
  }
  void restart(std::size_t replica);
  void tick(std::size_t leader);
  [[nodiscard]] std::string audit();

  bool has_quorum = true;
  bool dropped = false;
  std::uint64_t requests = 0;

 private:
  struct Replica {
    std::unique_ptr<storage::MemoryHome> home = std::make_unique<storage::MemoryHome>();
    std::unique_ptr<storage::Engine> engine;
    std::unique_ptr<storage::Transaction> txn;
    models::Pace pace;
    std::unique_ptr<models::Model> model;
    std::size_t applied = 0;
    std::size_t flushed = 0;
    bool half_done = false;
    bool due = false;
    std::multimap<std::size_t, std::function<void(Bytes)>> waiting;
  };
  void spread();
  void apply(std::size_t index);

  World& world_;
  Make make_;
  std::vector<Bytes> log_;
  std::vector<std::pair<Bytes, Bytes>> outcomes_;  // result and digest, of whoever applied it first
  std::vector<Replica> replicas_{replicas};
};

struct Keyspace;

class Node final : public Host {
 public:
  Node(World& world, Keyspace& keyspace, std::size_t index)
      : world_(world), keyspace_(keyspace), index_(index) {}
  void start();
  void crash();
  std::unique_ptr<Gateway> gateway;  // null while it is down
  std::uint64_t life = 0;

  // What the server does for a client, whether the keyspace has shards or not.
  Future<Result> execute(Bytes command);
  Future<Result> read(etcdserverpb::TxnRequest txn);
  Future<Result> read(etcdserverpb::RangeRequest range);
  [[nodiscard]] etcd::WatchHub& watches() { return gateway ? gateway->watches() : model().watches(); }
  [[nodiscard]] Sequencer& root() { return static_cast<Sequencer&>(*model().extension()); }

  [[nodiscard]] Instant now() const override;
  Future<Answer> after(Duration time) override;
  void warn(const std::string&) override {}
  [[nodiscard]] etcd::EtcdModel& model() override;
  [[nodiscard]] bool leads() const override;
  Future<Answer> propose(Bytes command) override;
  Future<Answer> refresh() override;
  Future<Answer> send(ShardId shard, Way way, Bytes request) override;
  Future<Answer> send_abroad(std::uint64_t keyspace, Bytes command) override;
  Future<std::string> permit_shards() override;
  Future<std::string> create_group(ShardId shard) override;
  void keep_groups(std::map<ShardId, std::uint64_t> kept, ShardId below) override;

 private:
  Future<Answer> call(Group* group, std::size_t replica, Way way, Bytes request,
                      std::function<void(Bytes&)> tamper);
  void answer(std::uint64_t id, Duration in, Answer answer);
  Future<bool> barrier();
  void tend(std::uint64_t its_life);

  World& world_;
  Keyspace& keyspace_;
  std::size_t index_;
  std::map<std::uint64_t, Promise<Answer>> waiting_;
  std::uint64_t last_id_ = 0;
};

struct Keyspace {
  std::unique_ptr<Group> root;
  std::map<ShardId, std::unique_ptr<Group>> shards;
  std::vector<std::unique_ptr<Node>> nodes;
  std::size_t leader = 0;
};

class World {
 public:
  World(std::uint64_t seed, std::size_t keyspaces, Policy policy = {}, Tamper tamper = {});
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  void at(Duration in, std::move_only_function<void()> call) { events_.emplace(now + in, std::move(call)); }
  Future<Nothing> sleep(Duration time);
  [[nodiscard]] Duration delay();
  bool run_until(const std::function<bool()>& done, Duration most);
  void run_for(Duration time) {
    run_until([] { return false; }, time);
  }
  void fail(const std::string& what) { failure = failure.empty() ? what : failure; }
  void harm();  // one fault, which ends by itself
  [[nodiscard]] std::string audit();

  // Nothing if the gateway crashes first.
  template <class T>
  Future<std::optional<T>> outlive(Future<T> future) {
    auto promise = std::shared_ptr<Promise<std::optional<T>>>(
        new Promise<std::optional<T>>(),
        [this](auto* kept) { at(delay(), [told = std::unique_ptr<Promise<std::optional<T>>>(kept)] {}); });
    promise->keep(std::nullopt);
    Future<std::optional<T>> outcome = promise->future();
    then(std::move(future), [promise](T value) { promise->keep(std::move(value)); });
    return outcome;
  }
  template <class T>
  T await(Future<T> future) {
    const auto value = std::make_shared<std::optional<T>>();
    then(std::move(future), [value](T given) { value->emplace(std::move(given)); });
    run_until([&] { return value->has_value(); }, 10min);
    return std::move(*value).value();
  }

  Instant now{1s};
  Rng rng;
  Settings settings;
  Tamper tamper;
  bool lossy = false;
  std::vector<std::unique_ptr<Keyspace>> keyspaces;  // numbered from 1
  std::string failure;

 private:
  void tick();

  std::multimap<Instant, std::move_only_function<void()>> events_;
};

}  // namespace quorate::shard::testing
