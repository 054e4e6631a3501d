// Chains: blocks come by themselves, and a payment waits until it is final.
#include <algorithm>
#include <set>

#include "core/chain.h"
#include "lab/compare/row.h"
#include "sim/arena/keys.h"

namespace quorate::lab {
namespace {

// The first node dies or lies. The last one takes the payment.
class ChainRun {
 public:
  ChainRun(const Row& row, const Terms& terms, Trouble trouble, std::uint64_t seed)
      : row_(&row),
        terms_(terms),
        trouble_(trouble),
        keys_(trouble == Trouble::none && seed == 1 ? real_keys : cheap_keys, liars()),
        run_(world(terms, row.nodes, trouble, struck_, 0, seed),
             [this](std::uint32_t node, Recovered recovered) { return member(node, std::move(recovered)); }) {
    run_.on_event([this](std::uint32_t node, const chain::Event& event) { happened(node, event); });
  }

  Wait pay() {
    run_.run([this] {
      begin_ = round_trip() * 100 + run_.rng().between(Duration(0), round_trip() * 100);
      run_.later(begin_, [this] {
        struck_ = true;
        if (trouble_ == Trouble::leader_dies) run_.stop(0);
        run_.ask(row_->nodes - 1, chain::Submit{payment_});
      });
      run_.later(begin_ + round_trip() * 1500, [this] { run_.end(); });
    });
    return wait_;
  }

  // Of a run without trouble, long enough that its start and its end hardly count.
  void costs(ChainCosts& into) {
    last_ = 200;
    const Outcome all = run_.run([this] { run_.later(round_trip() * 20'000, [this] { run_.end(); }); });
    const auto blocks = static_cast<double>(height_);
    into.block_ms = to_ms(all.done) / blocks;
    into.messages = static_cast<double>(all.messages) / blocks;
    into.bytes = static_cast<double>(all.bytes) / blocks;
    into.stale = 1 - blocks / static_cast<double>(made_.size());
  }

 private:
  static constexpr std::uint64_t real_keys = 8;   // of the arena: signatures as in the server
  static constexpr std::uint64_t cheap_keys = 1;  // where only simulated time counts

  // Chains count time in whole milliseconds.
  [[nodiscard]] Duration round_trip() const { return std::max<Duration>(terms_.round_trip(), 1ms); }
  [[nodiscard]] std::vector<bool> liars() const {
    std::vector<bool> out{trouble_ == Trouble::lies};
    out.resize(row_->nodes);
    return out;
  }

  std::unique_ptr<chain::Protocol> member(std::uint32_t node, Recovered recovered) {
    const Standalone& protocol = *row_->protocol.alone;
    return std::get<chain::Factory>(liars()[node] ? protocol.make_traitor : protocol.make)(
        {.self = NodeId(node + 1),
         .members = members_of(row_->nodes),
         .stakes = {},
         .round_trip = round_trip(),
         .genesis = run_.genesis(node),
         .keys = keys_.of(node)},
        std::move(recovered));
  }

  void happened(std::uint32_t node, const chain::Event& event) {
    const bool first_is_out = trouble_ == Trouble::lies || trouble_ == Trouble::leader_dies;
    if (node == 0 && first_is_out) return;
    if (const auto* extended = std::get_if<chain::Extended>(&event)) {
      made_.insert(extended->id);
      height_ = std::max(height_, extended->height);
      if (height_ >= last_) run_.end();
    }
    const auto* final = std::get_if<chain::Final>(&event);
    if (final == nullptr || wait_.end != Wait::End::never) return;
    if (std::ranges::count(final->transactions, payment_) != 0) paid_.insert(node);
    const bool apart = finals_.try_emplace(final->height, final->id).first->second != final->id;
    if (!struck_ || (!apart && paid_.size() + (first_is_out ? 1 : 0) < row_->nodes)) return;
    wait_ = {apart ? Wait::End::apart : Wait::End::decided, to_ms(run_.now() - begin_)};
    run_.end();
  }

  const Row* row_;
  Terms terms_;
  Trouble trouble_;
  bool struck_ = false;
  sim::arena::Keys keys_;
  chain::Transaction payment_{Bytes::literal("genesis/coin"), Bytes::literal("paid")};
  Moment begin_{};
  Wait wait_;
  std::uint64_t height_ = 0;
  std::uint64_t last_ = UINT64_MAX;  // the height at which the run ends
  std::set<Bytes> made_;
  std::map<std::uint64_t, Bytes> finals_;
  std::set<std::uint32_t> paid_;
  Experiment<chain::Protocol> run_;
};

}  // namespace

void measure_chain(Row& row, const Terms& terms) {
  ChainCosts costs;
  ChainRun(row, terms, Trouble::none, 1).costs(costs);
  for (std::size_t i = 0; i < chain_troubles.size(); ++i) {
    Waits& waits = costs.until_final[i];
    // A run that never ends is long, and one of them says enough.
    for (std::uint64_t seed = 1; seed <= terms.seeds && waits.end != Wait::End::never; ++seed)
      waits.add(ChainRun(row, terms, chain_troubles[i], seed).pay());
  }
  row.chain = std::move(costs);
}

}  // namespace quorate::lab
