// Dissemination of who is there: nodes crash, return at other addresses, and go for good. Judged: in the end
// all who live see all others as they are, and nobody is alive again without a new incarnation. Told: how
// soon a death is noticed, and how often somebody who lived was called dead.
//
// A node tells its address as part of its state. Others write to it where they last heard it to be; who
// starts learns from its host where all are then, and whoever is thought to be dead is looked up again.
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "core/dissemination.h"
#include "sim/arena/arena.h"
#include "sim/arena/run.h"

namespace quorate::sim::arena {
namespace {

using Members = dissemination::Protocol;
using dissemination::Standing;

constexpr FaultSet in_time{FaultKind::duplication, FaultKind::reordering, FaultKind::crash, FaultKind::stop,
                           FaultKind::drift};

class MembersPlay final : public Play<Members> {
 public:
  explicit MembersPlay(const Standalone& protocol)
      : make_(&std::get<dissemination::Factory>(protocol.make)) {}

  std::unique_ptr<Members> make(Arena<Members>& arena, std::uint32_t node, Recovered recovered) override {
    if (members_.empty()) {
      for (std::uint32_t i = 0; i < arena.size(); ++i) members_.emplace_back(i + 1);
      seen_.assign(std::size_t{arena.size()} * arena.size(), true);
      told_.resize(seen_.size());
      addresses_.assign(arena.size(), 0);
      found_at_.resize(seen_.size());
      up_.assign(arena.size(), false);
      died_.assign(arena.size(), Moment());
    }
    set_up(node, true);
    for (std::uint32_t i = 0; i < arena.size(); ++i) {
      see(node, i, true);  // it begins with all
      told_[at(node, i)] = {};
      found_at_[at(node, i)] = addresses_[i];
    }
    return (*make_)({.self = NodeId(node + 1),
                     .members = members_,
                     .round_trip = arena.setup().round_trip,
                     .options = arena.setup().options},
                    std::move(recovered));
  }

  void begin(Arena<Members>& /*arena*/) override {}
  void started(Arena<Members>& arena, std::uint32_t node) override {
    arena.ask(node, dissemination::Publish{Bytes::copy("address"), codec::encode(++addresses_[node])});
  }
  bool reaches(std::uint32_t from, std::uint32_t to, bool answers) const override {
    return answers || !seen_[at(from, to)] || found_at_[at(from, to)] == addresses_[to];
  }

  void died(Arena<Members>& arena, std::uint32_t node) override {
    if (!up_[node]) return;
    set_up(node, false);
    died_[node] = arena.now();
  }

  void happened(Arena<Members>& arena, std::uint32_t node, const dissemination::Event& event) override {
    const auto* peer = std::get_if<dissemination::PeerState>(&event);
    if (peer == nullptr) return;
    const auto other = static_cast<std::uint32_t>(peer->node.value - 1);
    if (other >= up_.size())
      return arena.fail("validity", fmt::format("node {} was never there", peer->node.value));
    Told& told = told_[at(node, other)];
    const Told now{peer->incarnation, peer->standing};
    if (now <= told)
      arena.fail("order", fmt::format("node {} takes old news of node {} for new", node + 1, other + 1));
    told = now;
    if (const auto state = codec::decode<std::map<std::string, Bytes>>(peer->state)) {
      if (const auto address = state->find("address"); address != state->end())
        found_at_[at(node, other)] = codec::decode<std::uint64_t>(address->second).value_or(0);
    }
    const bool alive = peer->standing == Standing::alive || peer->standing == Standing::suspect;
    auto& figures = arena.outcome().figures;
    if (!alive && up_[other]) ++figures["false_alarms"];
    if (!alive && addresses_[other] == 0 && up_[other] && owes_accuracy(arena))
      arena.fail("accuracy",
                 fmt::format("node {} gives up node {}, which never failed", node + 1, other + 1));
    if (!alive && !up_[other]) {
      const double ms = static_cast<double>((arena.now() - died_[other]).count()) / 1e6;
      figures["noticed_ms"] = std::max(figures["noticed_ms"], ms);
    }
    see(node, other, alive);
  }

  bool done(const Arena<Members>& /*arena*/) const override { return wrong_ == 0; }

 private:
  struct Told {  // of a node to another one; what is greater is newer
    std::uint64_t incarnation = 0;
    Standing standing = Standing::alive;
    friend auto operator<=>(const Told&, const Told&) = default;
  };
  // While messages come in time, only who failed is given up. One cut link is no reason either: others probe
  // in the place of who is not heard.
  [[nodiscard]] static bool owes_accuracy(Arena<Members>& arena) {
    const auto& plan = arena.outcome().plan;
    if (plan.size() == 1 && plan.front().kind == FaultKind::cut) return arena.size() >= 3;
    return !arena.setup().link &&
           std::ranges::all_of(plan, [](const Fault& each) { return in_time.has(each.kind); });
  }
  [[nodiscard]] std::size_t at(std::uint32_t by, std::uint32_t of) const {
    return std::size_t{by} * up_.size() + of;
  }
  [[nodiscard]] bool wrong(std::uint32_t by, std::uint32_t of) const {
    return by != of && up_[by] && seen_[at(by, of)] != up_[of];
  }
  void see(std::uint32_t by, std::uint32_t of, bool alive) {
    wrong_ -= wrong(by, of) ? 1U : 0U;
    seen_[at(by, of)] = alive;
    wrong_ += wrong(by, of) ? 1U : 0U;
  }
  void set_up(std::uint32_t node, bool up) {
    const auto count = [&] {
      std::uint64_t all = 0;
      for (std::uint32_t i = 0; i < up_.size(); ++i)
        all += (wrong(i, node) ? 1U : 0U) + (wrong(node, i) ? 1U : 0U);
      return all;
    };
    wrong_ -= count();
    up_[node] = up;
    wrong_ += count();
  }

  const dissemination::Factory* make_;
  std::vector<NodeId> members_;
  std::vector<bool> seen_;                // [by][of]: alive
  std::vector<Told> told_;                // likewise
  std::vector<std::uint64_t> found_at_;   // likewise: the address
  std::vector<std::uint64_t> addresses_;  // another one in each life
  std::vector<bool> up_;
  std::vector<Moment> died_;
  std::uint64_t wrong_ = 0;  // views that are not as it is, of those who live
};

}  // namespace

Outcome run_membership(const Standalone& protocol, const Setup& setup, Trace* trace) {
  Setup own = setup;
  if (own.troubled == Duration(0)) own.troubled = setup.round_trip * 300;
  own.most_events = 100'000'000;
  // Among all kinds of trouble accuracy is hardly ever owed.
  if (own.harms == borne_by(protocol) && own.seed % 4 == 0)
    own.harms = own.seed % 8 == 0 ? own.harms & in_time : FaultSet{FaultKind::cut};
  MembersPlay play(protocol);
  return Arena<Members>(own, play, trace).run();
}

}  // namespace quorate::sim::arena
