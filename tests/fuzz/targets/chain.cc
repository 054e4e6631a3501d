// Any bytes as frames from another node of a chain, under each protocol, and as the journal of a swap. The
// node must go on, and its coins must stay those of the genesis.

#include "ethereum/ledger/swap.h"
#include "fuzz.h"
#include "sim/ledger/judge.h"

QUORATE_FUZZ(chain) {
  using namespace quorate;
  const Bytes bytes = Bytes::copy(input);
  const auto journal = ledger::Journal::decode(input);
  fuzz::require(!journal || journal->encoded() == input, "a journal has a second spelling");

  // A list of frames, or else one.
  const auto frames = codec::decode<std::vector<Bytes>>(bytes).value_or(std::vector{bytes});
  for (const registry::Chain& protocol : registry::chains()) {
    sim::chains::Scene scene({.protocol = protocol.name}, 1);
    sim::chains::Judge judge(scene);
    sim::chains::Resident& node = *scene.residents[1];
    scene.kernel.now = 10s;  // the blocks of the corpus are older
    node.start();
    for (const Bytes& frame : frames) {
      scene.kernel.dispatch({sim::EventKind::deliver, 1, 0, 3, frame, node.participant().id()});
      scene.run_for(1ms);
    }
    scene.run_for(600ms);
    fuzz::require(!scene.failed(), scene.failed() ? scene.kernel.verdict.failure()->what : "");
  }
}
