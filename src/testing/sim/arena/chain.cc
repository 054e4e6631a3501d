// Chains: people spend coins, some of them twice. Judged: what is final stays, is the same at all honest
// nodes, and spends no coin twice; and it grows.
#include "core/chain.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "sim/arena/arena.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"
#include "sim/arena/two_faces.h"

namespace quorate::sim::arena {
namespace {

class CoinPlay final : public Play<chain::Protocol> {
 public:
  CoinPlay(const Standalone& protocol, Trace* trace)
      : protocol_(&protocol),
        make_(&std::get<chain::Factory>(protocol.make)),
        make_traitor_(std::get_if<chain::Factory>(&protocol.make_traitor)),
        trace_(trace) {}

  std::unique_ptr<chain::Protocol> make(Arena<chain::Protocol>& arena, std::uint32_t node,
                                        Recovered recovered) override {
    if (nodes_.empty()) draw(arena);
    chain::Settings settings{
        .self = NodeId(node + 1), .members = {}, .stakes = {}, .round_trip = arena.setup().round_trip};
    for (std::uint32_t i = 0; i < arena.size(); ++i) settings.members.emplace_back(i + 1);
    settings.options = arena.setup().options;
    settings.genesis = arena.clock(node) - arena.now();
    settings.keys = keys_.of(node);
    if (!nodes_[node].traitor) return (*make_)(settings, std::move(recovered));
    if (trace_ != nullptr) Trace::Line(*trace_, arena.now(), "traitor").field("node", node + 1);
    if (!two_faced_) return (*make_traitor_)(settings, std::move(recovered));
    return std::make_unique<TwoFaces<chain::Protocol>>([&] { return (*make_)(settings, {}); },
                                                       halves(arena, traitors()), nullptr);
  }

  void begin(Arena<chain::Protocol>& arena) override {
    due_ = 30;
    for (std::uint64_t i = 1; i <= due_; ++i)
      arena.call(arena.rng().between(Duration(0), arena.setup().troubled), i);
  }

  // One coin in three is spent again, elsewhere and to somebody else.
  void called(Arena<chain::Protocol>& arena, std::uint64_t number) override {
    --due_;
    const auto at = static_cast<std::uint32_t>(arena.rng().below(arena.size()));
    if (!arena.up(at)) return;
    if (number % 7 == 0) return arena.ask(at, chain::Delegate{NodeId(arena.rng().between(1, arena.size()))});
    const std::uint64_t coin = number % 3 == 0 ? number - 1 : number;
    arena.ask(at, chain::Submit{{Bytes::copy("genesis/" + std::to_string(coin)),
                                 Bytes::copy("coin/" + std::to_string(number))}});
  }

  void died(Arena<chain::Protocol>& /*arena*/, std::uint32_t node) override { nodes_[node].final = 0; }

  void happened(Arena<chain::Protocol>& arena, std::uint32_t node, const chain::Event& event) override {
    Node& of = nodes_[node];
    if (of.traitor) return;
    if (const auto* undone = std::get_if<chain::Reorganised>(&event)) {
      ++arena.outcome().figures["reorganised"];
      if (undone->height < of.final)
        arena.fail("finality",
                   fmt::format("node {} undoes what was final above height {}", node + 1, undone->height));
    }
    if (std::holds_alternative<chain::Slashed>(event)) {
      ++arena.outcome().figures["slashed"];
      if (!nodes_[std::get<chain::Slashed>(event).node.value - 1].traitor)
        arena.fail("slashing", "an honest node lost its stake");
    }
    const auto* final = std::get_if<chain::Final>(&event);
    if (final == nullptr) return;
    if (final->height != ++of.final)
      return arena.fail("order", fmt::format("node {} skips to height {}", node + 1, final->height));
    const auto [known, first] = final_.emplace(final->height, final->id);
    if (!first && known->second != final->id)
      return arena.fail("finality", fmt::format("two blocks are final at height {}", final->height));
    if (!first) return;
    for (const auto& transaction : final->transactions) {
      if (!spent_.insert(transaction.spends.str()).second)
        arena.fail("double spend", transaction.spends.str());
    }
    if (!arena.troubled()) ++grown_;
  }

  // Three more blocks are final, everywhere.
  bool done(const Arena<chain::Protocol>& arena) const override {
    if (due_ != 0 || grown_ < 3) return false;
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
      if (!nodes_[i].traitor && !arena.gone(i) && nodes_[i].final + 3 < final_.size()) return false;
    }
    return true;
  }

  void judge(Arena<chain::Protocol>& arena) override {
    arena.outcome().figures["final_blocks"] = static_cast<double>(final_.size());
    arena.outcome().figures["spent"] = static_cast<double>(spent_.size());
  }

 private:
  struct Node {
    bool traitor = false;
    std::uint64_t final = 0;  // height it was told of, in this life
  };

  void draw(Arena<chain::Protocol>& arena) {
    nodes_.resize(arena.size());
    const bool any = make_traitor_ != nullptr && *make_traitor_;
    for (std::uint32_t left = any ? arena.setup().traitors : 0; left != 0;) {
      Node& node = nodes_[arena.rng().below(nodes_.size())];
      left -= std::exchange(node.traitor, true) ? 0U : 1U;
    }
    // Two faces would work twice as much as one: where power is bounded by nothing but that, it is cheating.
    two_faced_ = protocol_->signs && arena.rng().chance(0.5);
    if (protocol_->signs || std::ranges::any_of(nodes_, &Node::traitor))
      keys_ = Keys(arena.setup().seed, traitors());
  }
  [[nodiscard]] std::vector<bool> traitors() const {
    std::vector<bool> out;
    for (const Node& node : nodes_) out.push_back(node.traitor);
    return out;
  }

  const Standalone* protocol_;
  const chain::Factory* make_;
  const chain::Factory* make_traitor_;
  Trace* trace_;
  std::vector<Node> nodes_;
  Keys keys_;
  bool two_faced_ = false;  // the traitors; otherwise they are of the protocol's own kind
  std::map<std::uint64_t, Bytes> final_;
  std::set<std::string> spent_;
  std::uint64_t due_ = 0;
  std::uint64_t grown_ = 0;  // since all was healed
};

}  // namespace

Outcome run_chain(const Standalone& protocol, const Setup& setup, Trace* trace) {
  Setup own = setup;
  if (own.troubled == Duration(0)) own.troubled = setup.round_trip * 300;
  CoinPlay play(protocol, trace);
  return Arena<chain::Protocol>(own, play, trace).run();
}

}  // namespace quorate::sim::arena
