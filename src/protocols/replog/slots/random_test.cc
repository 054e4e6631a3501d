// Whole runs of the slot log over Basic Paxos on a lossy network with crashes: every node executes the same
// prefix, nothing executed is lost, and when the faults end everything asked for is executed.
#include "replog/slots/test_world.h"
#include "replog/testing/log_runs.h"

namespace quorate::slots {
namespace {

TEST(SlotLogRun, ThreeNodesExecuteWhatTheLeaderIsAsked) {
  World world(1, {}, membership_of({1, 2, 3}));
  world.start();
  world.cluster.run_for(500ms);
  ASSERT_EQ(world.nodes[NodeId(2)].leader, NodeId(1));
  for (int i = 0; i < 100; ++i) world.propose(NodeId(1), "p" + std::to_string(i));
  ASSERT_TRUE(world.cluster.run_until([&] { return world.all_executed(ids(3)); }, 20s));
  EXPECT_EQ(world.nodes[NodeId(3)].state.size(), 100U);
  EXPECT_EQ(world.nodes[NodeId(3)].state.front(), "p0");
  EXPECT_EQ(world.nodes[NodeId(3)].state.back(), "p99");
  EXPECT_EQ(world.cluster.broken, std::nullopt);
}

class Seeds : public testing::TestWithParam<int> {};

TEST_P(Seeds, SafeUnderFaultsAndLiveAfterThem) {
  constexpr std::uint64_t per_case = 50;
  for (std::uint64_t seed = GetParam() * per_case; seed < (GetParam() + 1) * per_case; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed, test::harsh, membership_of({1, 2, 3}), 4, 8);
    test::run_under_faults(world);
    if (HasFailure()) return;
  }
}

TEST_P(Seeds, MembershipChangesUnderFaults) {
  constexpr std::uint64_t per_case = 50;
  for (std::uint64_t seed = GetParam() * per_case; seed < (GetParam() + 1) * per_case; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed, test::mild, membership_of({1, 2, 3}), 4, 8);
    test::run_membership_changes(world);
    if (HasFailure()) return;
  }
}
INSTANTIATE_TEST_SUITE_P(Random, Seeds, testing::Range(0, 6));

}  // namespace
}  // namespace quorate::slots
