// Atomic commit, with money: each node keeps an account, and transactions move amounts between some of them.
// Judged: all parts of a transaction have one outcome, none commits that somebody refused, no money comes or
// goes, and in the end every part that was promised has its outcome.
#include "core/atomic_commit.h"

#include <charconv>
#include <set>

#include <fmt/format.h>

#include "sim/arena/arena.h"
#include "sim/arena/run.h"

namespace quorate::sim::arena {
namespace {

namespace ac = atomic_commit;
using Id = ac::TransactionId;

constexpr std::int64_t wealth = 100;  // of an account, at first

std::int64_t amount_in(const Bytes& text) {
  std::int64_t amount = 0;
  std::from_chars(text.data(), text.data() + text.size(), amount);
  return amount;
}
Bytes amount_of(std::int64_t amount) { return Bytes::copy(std::to_string(amount)); }

class MoneyPlay final : public Play<ac::Protocol> {
 public:
  explicit MoneyPlay(const Standalone& protocol) : make_(&std::get<ac::Factory>(protocol.make)) {}

  std::unique_ptr<ac::Protocol> make(Arena<ac::Protocol>& arena, std::uint32_t node,
                                     Recovered recovered) override {
    accounts_.resize(arena.size());
    ac::Settings settings{.self = NodeId(node + 1), .members = {}, .round_trip = arena.setup().round_trip};
    for (std::uint32_t i = 0; i < arena.size(); ++i) settings.members.emplace_back(i + 1);
    settings.faulty = arena.setup().expected;
    settings.options = arena.setup().options;
    return (*make_)(settings, std::move(recovered));
  }

  void begin(Arena<ac::Protocol>& arena) override {
    due_ = arena.rng().between(1, 30);
    for (std::uint64_t i = 1; i <= due_; ++i)
      arena.call(arena.rng().between(Duration(0), arena.setup().troubled), i);
  }

  void called(Arena<ac::Protocol>& arena, std::uint64_t number) override {
    --due_;
    const auto at = static_cast<std::uint32_t>(arena.rng().below(arena.size()));
    if (!arena.up(at)) return;
    arena.ask(at, ac::Begin{number, draw(arena)});
  }

  void happened(Arena<ac::Protocol>& arena, std::uint32_t node, const ac::Event& event) override {
    if (const auto* asked = std::get_if<ac::AskVote>(&event)) return vote(arena, node, *asked);
    if (const auto* outcome = std::get_if<ac::Outcome>(&event)) return settle(arena, node, *outcome);
    if (const auto* ended = std::get_if<ac::Ended>(&event)) {
      ++arena.outcome().figures[ended->committed ? "committed" : "aborted"];
      return;
    }
    const Id& id = std::get<ac::InDoubt>(event).id;
    Part* part = find(node, id);
    if (part != nullptr) part->recovered = true;
    if (part == nullptr || !part->yes)
      arena.fail("durability", fmt::format("node {} never promised {}", node + 1, to_string(id)));
  }

  // A promise that was not durable when the process died bound nobody: its part is taken back.
  void died(Arena<ac::Protocol>& /*arena*/, std::uint32_t node) override {
    for (auto& [id, part] : accounts_[node].parts) part.recovered = false;
  }
  void started(Arena<ac::Protocol>& /*arena*/, std::uint32_t node) override {
    Account& account = accounts_[node];
    for (auto& [id, part] : account.parts) {
      if (!part.yes || part.committed || part.recovered) continue;
      account.money -= std::min<std::int64_t>(part.amount, 0);
      part.yes = false;
      --account.open;
    }
  }

  bool done(const Arena<ac::Protocol>& arena) const override {
    if (due_ != 0) return false;
    for (std::uint32_t i = 0; i < accounts_.size(); ++i) {
      if (accounts_[i].open != 0 && !arena.gone(i)) return false;
    }
    return true;
  }

  void judge(Arena<ac::Protocol>& arena) override {
    std::int64_t all = 0;
    bool whole = true;
    for (std::uint32_t i = 0; i < accounts_.size(); ++i) {
      all += accounts_[i].money;
      whole = whole && !arena.gone(i);
    }
    const auto wanted = wealth * static_cast<std::int64_t>(accounts_.size());
    if (whole && all != wanted) arena.fail("conservation", fmt::format("{} of {} are left", all, wanted));
  }

 private:
  struct Part {
    std::int64_t amount = 0;
    bool yes = false;
    std::optional<bool> committed;
    bool recovered = false;  // the protocol knows of it since the last start
  };
  struct Account {  // durable, with what it knows of each transaction
    std::int64_t money = wealth;
    std::map<Id, Part> parts;
    std::uint32_t open = 0;  // promised, and without an outcome
  };

  [[nodiscard]] Part* find(std::uint32_t node, const Id& id) {
    const auto at = accounts_[node].parts.find(id);
    return at == accounts_[node].parts.end() ? nullptr : &at->second;
  }

  [[nodiscard]] bool refused(const Id& id) const {
    const auto at = refused_.lower_bound({id, 0});
    return at != refused_.end() && at->first == id;
  }

  // Some give what one gets.
  static std::vector<ac::Part> draw(Arena<ac::Protocol>& arena) {
    std::vector<std::uint32_t> nodes(arena.size());
    for (std::uint32_t i = 0; i < arena.size(); ++i) nodes[i] = i;
    const auto parts = arena.rng().between(2, std::min<std::uint64_t>(4, arena.size()));
    std::vector<ac::Part> out;
    std::int64_t sum = 0;
    for (std::uint64_t i = 0; i < parts; ++i) {
      std::swap(nodes[i], nodes[arena.rng().between(i, nodes.size() - 1)]);
      const std::int64_t amount =
          i + 1 == parts ? -sum : -static_cast<std::int64_t>(arena.rng().between(1, 60));
      sum += amount;
      out.push_back({NodeId(nodes[i] + 1U), amount_of(amount)});
    }
    return out;
  }

  // A part that gives is done at once, and taken back if need be; an account is never below zero.
  void vote(Arena<ac::Protocol>& arena, std::uint32_t node, const ac::AskVote& asked) {
    Account& account = accounts_[node];
    Part& part = account.parts[asked.id];
    const bool again = part.yes;
    part.amount = amount_in(asked.work);
    const std::int64_t given = std::min<std::int64_t>(part.amount, 0);
    if (again && part.committed == true)
      arena.fail("once", fmt::format("node {} is asked for {} again, which it committed", node + 1,
                                     to_string(asked.id)));
    if (!again || part.committed == false) {
      part.yes = account.money + given >= 0 && !arena.rng().chance(0.1);
      part.committed.reset();
      if (part.yes) {
        account.money += given;
        ++account.open;
        refused_.erase({asked.id, node});  // it crashed, forgot that, and is asked anew
      } else {
        refused_.emplace(asked.id, node);
      }
    }
    arena.ask(node, ac::Vote{asked.id, part.yes, amount_of(-given)});
  }

  void settle(Arena<ac::Protocol>& arena, std::uint32_t node, const ac::Outcome& outcome) {
    Account& account = accounts_[node];
    Part& part = account.parts[outcome.id];
    const std::string who = fmt::format("transaction {} at node {}", to_string(outcome.id), node + 1);
    if (!part.yes) return arena.fail("validity", who + " was not promised");
    const auto [known, first] = outcomes_.emplace(outcome.id, outcome.committed);
    if (!first && known->second != outcome.committed)
      return arena.fail("atomicity",
                        who + (outcome.committed ? " commits" : " aborts") + ", and not elsewhere");
    if (outcome.committed && refused(outcome.id))
      return arena.fail("validity", who + " commits though somebody refused");
    if (!part.committed) {
      part.committed = outcome.committed;
      --account.open;
      account.money += outcome.committed ? std::max<std::int64_t>(part.amount, 0) : amount_in(outcome.log);
    }
    arena.ask(node, ac::Done{outcome.id});
  }

  const ac::Factory* make_;
  std::uint64_t due_ = 0;  // transfers that were not asked for yet
  std::vector<Account> accounts_;
  std::map<Id, bool> outcomes_;
  std::set<std::pair<Id, std::uint32_t>> refused_;  // and by whom
};

}  // namespace

Outcome run_atomic_commit(const Standalone& protocol, const Setup& setup, Trace* trace) {
  Setup own = setup;
  if (own.troubled == Duration(0)) {
    Rng draws(setup.seed ^ 0x6d6f6e'6579ULL);
    own.troubled = log_uniform(draws, setup.round_trip * 5, setup.round_trip * 200);
  }
  MoneyPlay play(protocol);
  return Arena<ac::Protocol>(own, play, trace).run();
}

}  // namespace quorate::sim::arena
