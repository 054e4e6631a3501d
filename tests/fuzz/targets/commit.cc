// Three nodes of each commit protocol under any schedule: one outcome, no commit without every vote, nobody
// blocked once all is well, and each node's invariants.
#include "choices.h"
#include "commit/test_cluster.h"
#include "fuzz.h"
#include "registry/standalone.h"

QUORATE_FUZZ(commit) {
  using namespace quorate;
  static constexpr const char* names[] = {"two_phase", "three_phase", "paxos_commit"};
  static constexpr const char* votes[] = {"plain", "bundled", "faster"};
  fuzz::Choices choices(input);
  const Standalone& protocol = *registry::find_standalone(names[choices.below(3)]);
  commit::TestCluster cluster(std::get<atomic_commit::Factory>(protocol.make),
                              {{"votes", votes[choices.below(3)]}});
  cluster.judges_agreement = !protocol.assumes.synchronous;
  cluster.play(choices);
  fuzz::require(cluster.failure.empty(), cluster.failure);
}
