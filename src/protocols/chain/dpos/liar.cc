// A delegate that produces two blocks in its turn.
#include "chain/cheating.h"
#include "chain/dpos/dpos.h"

namespace quorate::dpos {
namespace {

class DoubleProducer final : public Delegated {
 public:
  using Delegated::Delegated;

 private:
  void produce(Env& env, chain::Block block, std::uint64_t slot, Out& out) override {
    chain::Block other = chain::spend_twice(block, slot);
    seal(block, slot, block.height);
    seal(other, slot, other.height);
    publish(env, block, out);
    for (const NodeId node : settings().members) {
      if (node.value % 2 == 0 && node != settings().self) out.send(node, chain::NewBlock{other});
    }
  }
};

}  // namespace

std::unique_ptr<chain::Protocol> make_double_producer(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<DoubleProducer>>(std::in_place, settings, seats_of(settings), recovered);
}

}  // namespace quorate::dpos
