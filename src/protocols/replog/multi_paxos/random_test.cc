// Whole runs of Multi-Paxos on a lossy network with crashes, judged by test::LogWorld.
#include "replog/multi_paxos/test_node.h"
#include "replog/testing/log_runs.h"

namespace quorate::multi_paxos {
namespace {

class MultiPaxosSeeds : public testing::TestWithParam<int> {
 protected:
  template <class Run>
  void each(Run&& run) {
    constexpr std::uint64_t per_case = 50;
    for (std::uint64_t seed = GetParam() * per_case; seed < (GetParam() + 1) * per_case; ++seed) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      run(seed);
      if (HasFailure()) return;
    }
  }
};

TEST_P(MultiPaxosSeeds, SafeUnderFaultsAndLiveAfterThem) {
  each([](std::uint64_t seed) {
    World world(seed, test::harsh, test::membership_of({1, 2, 3}), 8);
    test::run_under_faults(world);
  });
}

TEST_P(MultiPaxosSeeds, MembershipChangesUnderFaults) {
  each([](std::uint64_t seed) {
    World world(seed, test::mild, test::membership_of({1, 2, 3}), 8);
    test::run_membership_changes(world);
  });
}

TEST_P(MultiPaxosSeeds, SmallQuorumsForPhaseTwoAreSafe) {
  each([](std::uint64_t seed) {
    World world(seed, test::harsh, test::membership_of({1, 2, 3}), 8, {.accept_quorum = 1});
    test::run_under_faults(world);
  });
}
INSTANTIATE_TEST_SUITE_P(Random, MultiPaxosSeeds, testing::Range(0, 4));

}  // namespace
}  // namespace quorate::multi_paxos
