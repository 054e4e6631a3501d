#include "redis/workload/redis_clients.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "redis/workload/redis_chronicle.h"
#include "sim/kernel/draw.h"
#include "sim/world/node.h"
#include "sim/world/stage.h"

namespace quorate::sim {
namespace {

namespace redis = models::redis;

class RedisClients final : public Companion {
 public:
  RedisClients(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick)
      : stage_(&stage), pick_(std::move(pick)), chronicle_([&stage](const char* property, std::string what) {
          stage.checks.fail(property, std::move(what));
        }) {
    for (auto count = rng.between(2, 4); count != 0; --count) clients_.push_back({.rng = rng.fork()});
  }

  void begin() override {
    for (std::uint32_t i = 0; i < clients_.size(); ++i) wake_at(stage_->now, i);
  }
  void stop() override { stopped_ = true; }
  [[nodiscard]] bool idle() const override { return std::ranges::none_of(clients_, &Client::waits); }
  void half_done(Node&) override {}
  void final_checks() override {}

  void wake(std::uint32_t number) override {
    if (stopped_) return;
    Client& client = clients_[number];
    wake_at(stage_->now + exponential(client.rng, 15ms), number);
    Node* node = client.waits ? nullptr : pick_(client.rng);
    if (node == nullptr || !node->up() || node->halted() || node->paused()) return;
    client.waits = true;
    if (client.watched.empty() && client.rng.chance(0.25)) {
      watch(client, *node);
    } else {
      send(client, *node, draw(client));
    }
    if (!node->up()) return;
    node->gather();
    node->settle();
  }

  void committed(const replica::Command& command, Index index) override {
    chronicle_.committed(command.body, index, stage_->now, stage_->checks.agreed_time(),
                         stage_->tuning.drift_ppm);
  }
  void answered(const Bytes& command, const Bytes& result) override {
    if (!chronicle_.had_result(command, result))
      stage_->checks.fail("answer", "a command got a result that it did not have in the log");
  }

 private:
  struct Client {
    Rng rng;
    std::vector<redis::Watched> watched{};
    Index watched_at{};
    bool waits = false;
  };

  void wake_at(Moment at, std::uint32_t number) {
    stage_->queue.push(at, {EventKind::companion, 0, 0, number, {}});
  }
  static std::string some_key(Rng& rng, std::uint64_t count) {
    return "k" + std::to_string(rng.below(count));
  }
  static redis::Line set_or_del(Rng& rng, const std::string& key) {
    return rng.chance(0.5) ? redis::Line{"set", key, "v"} : redis::Line{"del", key};
  }

  static void watch(Client& client, Node& node) {
    const Bytes query = redis::encode(
        redis::Batch{{redis::request_of({"watch", some_key(client.rng, 2)}, RedisChronicle::watched)}});
    node.keyspace().read(
        replicated_log::ReadMode::quorum, [&client, &node, query](const replica::Outcome<Index>& outcome) {
          client.waits = false;
          if (!outcome) return;
          auto seen = redis::watched_in(redis::decode_result(node.replica().model().query(query)).replies);
          if (node.dead()) return;
          client.watched = std::move(seen).value();
          client.watched_at = *outcome;
        });
  }

  void send(Client& client, Node& node, redis::Batch batch) {
    const Bytes command = redis::encode(std::move(batch));
    node.keyspace().propose(command, [this, &client, &node, command](const replica::Outcome<Bytes>& outcome) {
      client.waits = false;
      if (outcome && !node.dead()) answered(command, *outcome);
    });
  }

  static redis::Line of_sets(Rng& rng) {
    if (rng.chance(0.1)) return {"flushdb"};
    if (rng.chance(0.15)) return {"del", some_key(rng, 2)};
    redis::Line line{rng.chance(0.7) ? "sadd" : "srem", some_key(rng, 2)};
    for (auto count = rng.between(1, 200); count != 0; --count)
      line.push_back("m" + std::to_string(rng.below(600)));
    return line;
  }

  static redis::Batch draw(Client& client) {
    Rng& rng = client.rng;
    const std::uint64_t choice = rng.below(100);
    if (!client.watched.empty() && choice < 30) {
      const redis::Line line = set_or_del(rng, client.watched.front().key);
      return {.requests = {redis::transaction_of({line}, std::exchange(client.watched, {}),
                                                 RedisChronicle::watched)},
              .seed = client.watched_at.value};
    }
    if (choice < 65) return {{redis::request_of(set_or_del(rng, some_key(rng, 2)), RedisChronicle::watched)}};
    if (choice < 75) return {{redis::request_of(of_sets(rng), RedisChronicle::sets)}};
    const std::string key = some_key(rng, 12);
    if (choice < 80) return {{redis::request_of({"persist", key}, RedisChronicle::expiring)}};
    return {{redis::request_of({"set", key, "v", "px", std::to_string(rng.between(1, 400))},
                               RedisChronicle::expiring)}};
  }

  Stage* stage_;
  std::function<Node*(Rng&)> pick_;
  RedisChronicle chronicle_;
  std::deque<Client> clients_;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Companion> make_redis_clients(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick) {
  return std::make_unique<RedisClients>(stage, rng, std::move(pick));
}

}  // namespace quorate::sim
