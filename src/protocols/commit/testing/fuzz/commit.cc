// Three nodes of each commit protocol under any schedule: one outcome, no commit without every vote, nobody
// blocked once all is well, and each node's invariants.
#include "commit/paxos_commit/paxos_commit.h"
#include "commit/test_cluster.h"
#include "commit/three_phase/three_phase.h"
#include "commit/two_phase/two_phase.h"
#include "fuzz.h"

QUORATE_FUZZ(commit) {
  using namespace quorate;
  const atomic_commit::Factory protocols[] = {two_phase::make_two_phase, three_phase::make_three_phase,
                                              paxos_commit::make_paxos_commit};
  static constexpr const char* votes[] = {"plain", "bundled", "faster"};
  Choices choices(input);
  const std::uint64_t chosen = choices.below(3);
  commit::TestCluster cluster(protocols[chosen], {{"votes", votes[choices.below(3)]}});
  cluster.judges_agreement = chosen != 1;  // three phases rest on time
  cluster.play(choices);
  fuzz::require(cluster.failure.empty(), cluster.failure);
}
