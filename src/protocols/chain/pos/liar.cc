// A validator that tells each half of the others another block, and another vote.
#include "chain/cheating.h"
#include "chain/pos/pos.h"
#include "core/codec.h"

namespace quorate::pos {
namespace {

class Equivocator final : public ProofOfStake {
 public:
  using ProofOfStake::ProofOfStake;

 private:
  void propose(Env& env, chain::Block block, std::uint64_t slot, Out& out) override {
    chain::Block other = chain::spend_twice(block, slot);
    seal(block, slot);
    seal(other, slot);
    publish(env, block, out);
    for (const NodeId node : settings().members) {
      if (node.value % 2 == 0 && node != settings().self) out.send(node, chain::NewBlock{other});
    }
  }
  void cast(const Vote& vote, Out& out) override {
    Vote other = vote;
    const auto* known = ledger_.find(vote.target.id.str());
    other.target.id = known != nullptr ? known->block.parent : vote.source.id;
    sign(other);
    for (const NodeId node : settings().members) {
      if (node == settings().self) continue;
      out.send(node, chain::Word{codec::encode(Word(node.value % 2 == 0 ? other : vote))});
    }
  }
};

}  // namespace

std::unique_ptr<chain::Protocol> make_equivocator(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<Equivocator>>(std::in_place, settings, recovered);
}

}  // namespace quorate::pos
