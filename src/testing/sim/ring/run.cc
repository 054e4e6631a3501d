#include "sim/ring/run.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <utility>

#include <fmt/format.h>

#include "node/keyspace.h"
#include "sim/kernel/draw.h"
#include "sim/ring/judge.h"
#include "sim/ring/scene.h"

namespace quorate::sim::ring {
namespace {

constexpr Duration storm_time = 20s;
constexpr std::size_t tokens_of_a_key = 40;  // then clients take the next; a counter has 63 bits

Plot draw_plot(Rng rng) {
  return {.founders = static_cast<std::uint32_t>(rng.between(3, 5)),
          .copies = rng.chance(0.6) ? 3U : 2U,
          .zones = rng.chance(0.3) ? 2U : 0U,
          .round_time = rng.chance(0.7) ? Duration() : Duration(300ms)};
}

// In every other key it is so long that the key is soon stored in parts.
std::string name_of(const std::string& key, Token token) {
  return std::to_string(token) + std::string(key.back() % 2 == 0 ? 1500 : 0, '.');
}

// The first letter of a key tells its type: counter, set, hash, or a counter in a field.
Line to_add(const std::string& key, Token token) {
  const std::string bit = std::to_string(std::uint64_t{1} << token);
  if (key[0] == 'c') return {"incrby", key, bit};
  if (key[0] == 'f') return {"hincrby", key, "n", bit};
  return key[0] == 's' ? Line{"sadd", key, name_of(key, token)} : Line{"hset", key, name_of(key, token), "v"};
}

Line to_read(const std::string& key) {
  if (key[0] == 'f') return {"hget", key, "n"};
  return {key[0] == 'c' ? "get" : key[0] == 's' ? "smembers" : "hkeys", key};
}

Tokens tokens_in(const std::string& key, std::string_view reply) {
  Tokens tokens;
  for (std::size_t at = 0; (at = reply.find('\n', at)) != std::string_view::npos;) {
    std::int64_t number = 0;
    if (std::from_chars(&reply[at++] + 1, reply.data() + reply.size(), number).ec != std::errc()) continue;
    if (key[0] == 's' || key[0] == 'h') tokens.insert(static_cast<Token>(number));
    for (Token bit = 0; (key[0] == 'c' || key[0] == 'f') && bit < 64; ++bit) {
      if ((static_cast<std::uint64_t>(number) >> bit & 1U) != 0) tokens.insert(bit);
    }
  }
  return tokens;
}

class Run {
 public:
  explicit Run(std::uint64_t seed) : scene_(draw_plot(Rng(~seed)), Rng(seed)) {}

  Result play(std::function<void(const std::string&)> narrator) {
    scene_.narrator = std::move(narrator);
    may_lose_ = rng_.chance(0.4);
    for (int i = 0; i < 6; ++i) act(clients_.emplace_back());
    strike();
    operate();
    scene_.run_for(storm_time);
    over_ = true;
    come_to_rest();
    const auto& failure = scene_.kernel.verdict.failure();
    return {failure ? failure->property + ": " + failure->what : "", scene_.kernel.hash, acknowledged_};
  }

 private:
  struct Client {  // a connection; it ends with the process
    Resident* at = nullptr;
    std::uint64_t process = 0;
    bool waits = false;
    std::map<std::string, Judge::Sight> sights{};
  };

  Resident& any() { return *scene_.residents[rng_.below(scene_.residents.size())]; }

  void act(Client& client) {
    if (over_) return;
    scene_.in(log_uniform(rng_, 2ms, 400ms), [this, &client] { act(client); });
    if (client.at == nullptr || client.at->machine.process() != client.process ||
        (!client.waits && rng_.chance(0.01))) {
      Resident& at = any();
      client = {&at, at.machine.process()};
    }
    if (client.waits || !client.at->runs()) return;
    const char type = "csfh"[rng_.below(4)];
    const std::string key = fmt::format("{}{}", type, serials_[type]);
    // Where a disk may be lost, one copy is not enough.
    eventual::Quorum quorum{static_cast<std::uint32_t>(rng_.between(1, 2)),
                            may_lose_ || rng_.chance(0.3) ? 2U : 1U};
    if (rng_.chance(0.3)) quorum.n = std::max(quorum.r, quorum.w);
    const auto ask = [&](const Line& line, auto then) {
      client.waits = true;
      client.at->ask(line, quorum, [this, &client, key, then](const std::string& reply) {
        client.waits = false;
        if (reply.starts_with("-CLUSTERDOWN") || reply.starts_with("-UNCERTAIN")) return;
        if (reply.starts_with('-')) return scene_.kernel.verdict.fail("replies", reply);
        ++acknowledged_;
        then(reply, client.sights[key]);
      });
    };
    const double choice = rng_.unit();
    const bool one = type == 's' || type == 'h';
    if (choice < 0.3 && one) {
      const auto token = static_cast<Token>(rng_.below(judge_.tokens(key) + 1));
      return ask({type == 's' ? "sismember" : "hexists", key, name_of(key, token)},
                 [this, key, token](const std::string& reply, auto& sight) {
                   Tokens found = sight.present;
                   reply == ":1\r\n" ? void(found.insert(token)) : void(found.erase(token));
                   judge_.read(key, found, sight);
                 });
    }
    if (choice < 0.45)
      return ask(to_read(key), [this, key](const std::string& reply, auto& sight) {
        judge_.read(key, tokens_in(key, reply), sight);
      });
    if (choice < 0.88) {
      const Token token = judge_.adding(key, scene_.kernel.now);
      if (judge_.tokens(key) == tokens_of_a_key) ++serials_[type];
      return ask(to_add(key, token),
                 [this, key, token](const auto&, auto& sight) { judge_.added(key, token, sight); });
    }
    if (!one && serials_[type] % 2 == 0) return;  // of half the counters nothing may be missing
    const auto token = one ? static_cast<Token>(rng_.below(judge_.tokens(key) + 1)) : Judge::every;
    const Line line = one ? Line{type == 's' ? "srem" : "hdel", key, name_of(key, token)} : Line{"del", key};
    // A write that reaches no owner has not seen what its connection saw earlier.
    const bool sees = client.at->site().owns_whole(eventual::range_of(eventual::key_of(0, key)));
    ask(line,
        [this, key, sees, one, number = judge_.removing(key, token)](const std::string& reply, auto& sight) {
          Judge::Sight blind;
          judge_.removed(key, number, scene_.kernel.now, sees || (one && reply == ":1\r\n") ? sight : blind);
        });
  }

  // Rounds need all members, so there are calm times between the faults.
  void strike() {
    if (over_) return;
    const Duration lasts = log_uniform(rng_, 20ms, 5s);
    scene_.in(rng_.chance(0.4) ? lasts + rng_.between(1s, 4s) : log_uniform(rng_, 50ms, 1s),
              [this] { strike(); });
    Resident& victim = any();
    Network& network = scene_.kernel.network;
    const std::uint64_t kind = rng_.below(8);
    scene_.say(fmt::format("fault {} at n{} for {} ms", kind, victim.machine.id().value, lasts / 1ms));
    if (kind < 3) {
      scene_.cut(++walls_, static_cast<std::uint32_t>(rng_.next()));
      scene_.in(lasts, [&network, wall = walls_] { network.pull_down(wall); });
    } else if (kind < 5 && victim.machine.up()) {
      victim.machine.stop(rng_.chance(0.5) ? Drive::Survival::none : Drive::Survival::any, "crash");
      if (may_lose_ && !lost_ && rng_.chance(0.5)) lose(victim);
      scene_.in(lasts, [&victim] { victim.start(); });
    } else if (kind == 5) {
      victim.clock_error = rng_.between(Duration(), 2h) - 1h;
      victim.drive().set_sync_time(100ms);
      scene_.in(lasts, [&victim] { victim.drive().sync_as_usual(); });
    } else if (kind == 6) {
      victim.machine.pause();
      scene_.in(lasts, [&victim] { victim.machine.resume(); });
    } else {
      Network::Conditions& now = network.conditions();
      now.loss = now.duplication = 0.1;
      now.stragglers = 0.3;
      now.straggle = 10s;
      scene_.in(lasts, [&network] { network.conditions() = network.usual(); });
    }
  }

  void lose(Resident& victim) {
    scene_.say("its state is lost");
    lost_ = true;
    victim.lose_state();
  }

  // A member joins, or leaves. One that has left is switched off.
  void operate() {
    scene_.in(300ms, [this] { operate(); });
    for (const auto& each : scene_.residents) {
      node::Keyspace* log = each->runs() ? each->group().members() : nullptr;
      if (log == nullptr || log->leader() != log->self()) continue;
      const eventual::Charter charter = each->site().charter;
      for (const auto& other : scene_.residents) {
        if (other->machine.gone() || !log->removed(other->machine.id())) continue;
        if (other->machine.up()) other->machine.stop(Drive::Survival::none, "it has left");
        other->machine.write_off();
      }
      if (!each->machine.up()) return;
      if (!over_ && charter.next.hosts.size() > 3 && rng_.chance(0.03))
        each->group().leave(any().machine.id(), nullptr);
      if (!over_ && scene_.residents.size() < 7 && rng_.chance(0.03))
        scene_.in({}, [this] { scene_.add_machine().start(); });
      admit(*log, charter);
      return each->machine.settle();
    }
  }

  void admit(node::Keyspace& log, const eventual::Charter& charter) {
    const std::vector<Member> base = log.status().membership.members;
    for (const auto& each : scene_.residents) {
      std::vector<Member> members = base;
      const NodeId id = each->machine.id();
      const auto member = std::ranges::find(members, id, &Member::id);
      if (log.once_removed(id) || charter.had(id) || (member != members.end() && member->role == Role::voter))
        continue;
      member == members.end() ? members.push_back({id, Role::learner, {}}) : void(member->role = Role::voter);
      return log.reconfigure(base, std::move(members), [](const auto& /*outcome*/) {});
    }
  }

  void expect(const char* property, const std::function<std::string()>& flaw) {
    if (!scene_.run_until([&] { return flaw().empty(); }, 100s)) scene_.kernel.verdict.fail(property, flaw());
  }

  void come_to_rest() {
    scene_.run_for(6s);  // the faults end
    expect("convergence", [this] { return scene_.unrest(); });
    expect("tombstones are collected", [this] {
      const auto has_graves = [](const auto& each) {
        return each->machine.up() && each->site().store.totals().graves != 0;
      };
      return std::ranges::any_of(scene_.residents, has_graves) ? "some are left" : scene_.unrest();
    });
    for (const std::string& key : judge_.keys()) {
      if (scene_.failed()) return;
      Resident* at = &any();
      while (!at->machine.up()) at = &any();
      judge_.read_at_rest(key, tokens_in(key, scene_.call(*at, to_read(key), {1, 1})));
    }
  }

  Scene scene_;
  Rng rng_ = scene_.rng.fork();
  Judge judge_{scene_.kernel.verdict};
  std::deque<Client> clients_;
  std::map<char, std::uint32_t> serials_;  // of the key of each type that is in use
  std::uint64_t walls_ = 0;
  std::uint64_t acknowledged_ = 0;
  bool may_lose_ = false;
  bool lost_ = false;
  bool over_ = false;
};

}  // namespace

Result run(std::uint64_t seed, std::function<void(const std::string&)> narrator) {
  return Run(seed).play(std::move(narrator));
}

}  // namespace quorate::sim::ring
