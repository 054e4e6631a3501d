#include "consul/workload/consul_sessions.h"

#include <algorithm>
#include <deque>
#include <utility>

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/world/node.h"
#include "sim/world/stage.h"

namespace quorate::sim {
namespace {

namespace consul = models::consul;

class ConsulSessions final : public Companion {
 public:
  ConsulSessions(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick)
      : stage_(&stage),
        pick_(std::move(pick)),
        chronicle_([this](const char* property, std::string what) { fail(property, std::move(what)); }) {
    for (auto count = rng.between(2, 4); count != 0; --count) clients_.push_back({.rng = rng.fork()});
  }

  void begin() override {
    for (std::uint32_t i = 0; i < clients_.size(); ++i)
      stage_->queue.push(stage_->now, {EventKind::companion, 0, 0, i, {}});
  }
  void stop() override { stopped_ = true; }
  [[nodiscard]] bool idle() const override { return std::ranges::none_of(clients_, &Client::waits); }
  void half_done(Node&) override {}

  void wake(std::uint32_t number) override {
    if (stopped_) return;
    Client& client = clients_[number];
    stage_->queue.push(stage_->now + exponential(client.rng, 15ms), {EventKind::companion, 0, 0, number, {}});
    if (!attached(client) || client.rng.chance(0.02)) connect(client);
    if (!attached(client) || client.node->paused() || client.node->halted()) return;
    look(client);
    if (!client.waits) send(client, draw_command(client));
  }

  void committed(const replica::Command& command, Index) override {
    chronicle_.committed(command.body, stage_->now, stage_->checks.agreed_time(), stage_->tuning.drift_ppm);
  }

  void answered(const Bytes& command, const Bytes& result) override {
    if (!chronicle_.had_result(command, result))
      fail("answer", fmt::format("a command got a result at index {} that it did not have in the log",
                                 consul::decode_result(result).index));
  }

  void final_checks() override {
    for (Client& client : clients_) {
      if (attached(client) && !client.node->halted()) look(client);
    }
  }

 private:
  struct Watched {
    ConsulChronicle::Shown seen;
    bool told = false;
    bool told_of_all = false;
    consul::Watches::Handle handle{};
  };
  struct Client {
    Rng rng;
    Node* node = nullptr;
    std::uint64_t process = 0;      // of the node; another one has none of the watches
    std::deque<Watched> watched{};  // one for each topic
    std::string session{};
    bool waits = false;  // for a result
  };

  void fail(const char* property, std::string what) { stage_->checks.fail(property, std::move(what)); }
  static bool attached(const Client& client) {
    return client.node != nullptr && client.node->up() && client.node->process() == client.process;
  }
  static consul::ConsulModel& model_of(const Client& client) {
    return static_cast<consul::ConsulModel&>(client.node->replica().model());
  }

  void connect(Client& client) {
    client.watched.clear();
    client.node = pick_(client.rng);
    if (client.node == nullptr || !client.node->up() || client.node->halted() || client.node->paused())
      return void(client.node = nullptr);
    client.process = client.node->process();
    for (const consul::Topic& topic : ConsulChronicle::topics()) {
      Watched& watched =
          client.watched.emplace_back(Watched{ConsulChronicle::shown(model_of(client), topic)});
      watched.handle = model_of(client).watch(topic, [&watched](const consul::Topic& changed) {
        (changed.kind == consul::Topic::Kind::any ? watched.told_of_all : watched.told) = true;
      });
    }
  }

  void look(Client& client) {
    if (!client.node->keyspace().settled()) return;
    const consul::ConsulModel& model = model_of(client);
    std::size_t held = 0;
    for (const Client& each : clients_)
      held += each.node == client.node && attached(each) ? each.watched.size() : 0;
    if (model.watches() != held)
      fail("watch", fmt::format("a node keeps {} watches for {}", model.watches(), held));
    for (std::size_t i = 0; i < client.watched.size(); ++i) {
      Watched& watched = client.watched[i];
      ConsulChronicle::Shown shown = ConsulChronicle::shown(model, ConsulChronicle::topics()[i]);
      const auto what = [&](const char* words) {
        return fmt::format("node {} at index {} shows topic {} as '{}' with index {}, {}",
                           client.node->id().value, model.index(), i, shown.content, shown.index, words);
      };
      const auto* expected = chronicle_.shown_at(model.index(), i);
      if (expected == nullptr || *expected != shown) fail("local read", what("as it was not then"));
      if (shown.index < watched.seen.index) fail("index", what("after a larger one"));
      if (!watched.told_of_all && watched.told != (shown != watched.seen))
        fail("watch", what(watched.told ? "and has told of no change" : "and has not told of that"));
      watched.seen = std::move(shown);
      watched.told = watched.told_of_all = false;
    }
  }

  void send(Client& client, const consul::Command& drawn) {
    client.waits = true;
    const Bytes command = consul::encode(drawn);
    Node& node = *client.node;
    node.keyspace().propose(command, [this, &client, command](const replica::Outcome<Bytes>& outcome) {
      client.waits = false;
      if (!outcome) return;
      answered(command, *outcome);
      const consul::Result result = consul::decode_result(*outcome);
      const auto sent = consul::decode_command(command)->operation;
      if (!result.done && std::holds_alternative<consul::RenewSession>(sent)) client.session.clear();
      if (!result.done && std::holds_alternative<consul::CreateSession>(sent)) client.session.clear();
    });
    if (!node.up()) return;
    node.gather();
    node.settle();
  }

  static std::string one_of(Rng& rng, const char* prefix, std::uint64_t count) {
    return prefix + std::to_string(rng.below(count));
  }
  static Duration some_time(Rng& rng) { return std::chrono::milliseconds(rng.between(50, 1000)); }

  static consul::KeyOp draw_key(Client& client) {
    using consul::Verb;
    constexpr Verb verbs[] = {Verb::lock,   Verb::lock, Verb::lock, Verb::lock,
                              Verb::unlock, Verb::set,  Verb::erase};
    Rng& rng = client.rng;
    if (rng.chance(0.03)) return {Verb::erase_tree, {.key = "a/"}};
    const Verb verb = verbs[rng.below(std::size(verbs))];
    std::string key = one_of(rng, rng.chance(0.8) ? "a/" : "ab", 3);
    return {verb,
            {.key = std::move(key), .value = Bytes::copy(one_of(rng, "", 2)), .session = client.session}};
  }

  consul::Command draw_command(Client& client) {
    if (stage_->options.edition < 3) return {draw(client)};
    Rng& rng = client.rng;
    const std::uint64_t choice = rng.below(100);
    consul::Command command{choice < 8    ? draw_condition(client)
                            : choice < 16 ? draw_catalog(rng)
                            : choice < 26 ? draw_directory(client)
                                          : draw(client)};
    if (ConsulChronicle::right_for(command.operation) && rng.chance(0.2)) {
      std::string secret = rng.chance(0.2) ? "" : one_of(rng, "secret", 3);
      command.caller = consul::Caller{std::move(secret), rng.chance(0.5)};
    }
    return command;
  }

  consul::Operation draw_condition(Client& client) const {
    using consul::Verb;
    Rng& rng = client.rng;
    consul::KeyOp op = draw_key(client);
    op.verb = static_cast<Verb>(rng.below(static_cast<std::uint64_t>(Verb::get_or_empty) + 1));
    if (const auto entry = chronicle_.model().entry(op.entry.key); entry && rng.chance(0.7))
      op.entry.index = entry->index;
    if ((op.verb == Verb::cas || op.verb == Verb::erase_cas) && rng.chance(0.5)) return op;
    return consul::Txn{{std::move(op)}};
  }

  // A transaction has one such operation. The chronicle does not see a check that goes and comes back in one.
  consul::Operation draw_catalog(Rng& rng) const {
    const consul::Node node{.name = one_of(rng, "n", 2), .address = one_of(rng, "10.0.0.", 2)};
    const std::string id = one_of(rng, "i", 3);
    const std::uint64_t choice = rng.below(100);
    if (choice < 20) {
      consul::Join join{node};
      join.node.agent = NodeId(1);
      const std::string server(consul::server_service);
      if (rng.chance(0.5)) join.server = consul::Service{.id = server, .name = server};
      return join;
    }
    if (choice < 35) return consul::NodeHealth{node.name, static_cast<consul::Liveness>(rng.below(3))};
    if (choice < 40) return consul::Deregister{node.name, "", id};
    const auto verb = static_cast<consul::Verb>(rng.below(static_cast<std::uint64_t>(consul::Verb::lock)));
    consul::CatalogOp op{verb, node.name, node};
    const consul::Host* host = rng.chance(0.7) ? chronicle_.model().catalog().host(node.name) : nullptr;
    if (choice < 50) {
      if (host != nullptr) std::get<consul::Node>(op.record).index = host->node.index;
    } else if (choice < 75) {
      consul::Service service{.id = id, .name = one_of(rng, "s", 3)};
      if (host != nullptr && host->service(id) != nullptr) service.index = host->service(id)->service.index;
      op.record = std::move(service);
    } else {
      consul::Check check{.id = id, .status = static_cast<consul::Status>(rng.below(3)), .service_id = id};
      if (host != nullptr && host->check(id) != nullptr) check.index = host->check(id)->index;
      op.record = std::move(check);
    }
    return consul::Txn{{std::move(op)}};
  }

  static consul::Operation draw_directory(Client& client) {
    using What = consul::Remove::What;
    Rng& rng = client.rng;
    const std::string number = one_of(rng, "", 3);
    const std::uint64_t choice = rng.below(100);
    if (choice < 7) return consul::Remove{What::query, "q" + number};
    if (choice < 14) return consul::Remove{What::policy, "p" + number};
    if (choice < 21) return consul::Remove{What::token, "t" + number};
    if (choice < 35) {
      consul::Query query{.id = "q" + number, .name = "query" + number, .service = "s0"};
      if (rng.chance(0.5)) query.session = client.session;
      return consul::SetQuery{std::move(query), rng.chance(0.6)};
    }
    if (choice < 60) {
      const auto access = [&rng] { return static_cast<consul::Access>(rng.below(4)); };
      consul::Policy policy{.id = "p" + number, .name = "policy" + number};
      policy.rules.push_back({consul::Resource::key, "a", true, consul::Access::write});
      policy.rules.push_back({consul::Resource::key, "a/", true, access()});
      policy.rules.push_back({consul::Resource::key, "a/0", false, access()});
      policy.rules.push_back({consul::Resource::query, "", true, access()});
      policy.rules.push_back({consul::Resource::acl, "", false, access()});
      return consul::SetPolicy{std::move(policy), rng.chance(0.6)};
    }
    consul::SetToken set{{.accessor = "t" + number, .secret = "secret" + number}};
    if (rng.chance(0.6)) set.how = static_cast<consul::SetToken::How>(rng.below(5));
    for (auto left = rng.below(3); left != 0; --left) set.token.policies.push_back(one_of(rng, "p", 3));
    if (rng.chance(0.3)) set.token.expires = some_time(rng);
    set.original = one_of(rng, "t", 3);
    return set;
  }

  consul::Operation draw(Client& client) {
    Rng& rng = client.rng;
    const std::string node = one_of(rng, "n", 2);
    const std::string id = one_of(rng, "i", 3);  // of an instance, and of its check
    const std::uint64_t choice = rng.below(100);
    if (choice < 3)
      return consul::Join{.node = {.name = node, .address = "10.0.0.0", .agent = NodeId(1)},
                          .ttl = rng.chance(0.5) ? 0s : some_time(rng)};
    if (choice < 4) return consul::NodeHealth{node, static_cast<consul::Liveness>(rng.below(3))};
    if (choice < 15) {
      consul::Register change{.node = {.name = node, .address = one_of(rng, "10.0.0.", 2)}};
      change.service = consul::Service{.id = id, .name = one_of(rng, "s", 3)};
      change.by_agent = rng.chance(0.8);
      change.checks = {
          {.id = id, .status = consul::Status::passing, .service_id = id, .definition = {some_time(rng)}}};
      return change;
    }
    if (choice < 20) return consul::Deregister{node, rng.chance(0.1) ? "" : id};
    if (choice < 30)
      return consul::UpdateCheck{node, id,
                                 rng.chance(0.8) ? consul::Status::passing : consul::Status::critical};
    if (client.session.empty()) {
      consul::Session session{.id = client.session = "x" + std::to_string(++sessions_), .node = node};
      if (rng.chance(0.3)) session.service_checks = {id};
      if (rng.chance(0.2)) session.node_checks = {std::string(consul::serf_health)};
      session.lock_delay = rng.chance(0.5) ? 0s : some_time(rng);
      session.deletes = rng.chance(0.3);
      session.ttl = some_time(rng);
      return consul::CreateSession{session};
    }
    if (choice < 45) return consul::RenewSession{client.session};
    if (choice < 47) return consul::Remove{consul::Remove::What::session, std::exchange(client.session, {})};
    if (choice < 50) client.session.clear();  // it is left to expire
    if (choice < 85) return draw_key(client);
    consul::Txn txn{{draw_key(client), draw_key(client)}};
    if (rng.chance(0.3)) {  // it fails after it has removed much
      txn.ops.emplace_back(consul::CatalogOp{consul::Verb::erase, "", consul::Node{.name = node}});
      txn.ops.emplace_back(consul::KeyOp{consul::Verb::get, {.key = "never"}});
    }
    return txn;
  }

  Stage* stage_;
  std::function<Node*(Rng&)> pick_;
  ConsulChronicle chronicle_;
  std::deque<Client> clients_;
  std::uint64_t sessions_ = 0;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Companion> make_consul_sessions(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick) {
  return std::make_unique<ConsulSessions>(stage, rng, std::move(pick));
}

}  // namespace quorate::sim
