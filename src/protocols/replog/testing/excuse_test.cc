// Each protocol for crashes keeps its leader through a silence that the host excuses, but not for ever.
#include "core/excuse.h"

#include "registry/registry.h"
#include "replog/testing/log_runs.h"

namespace quorate::test {
namespace {

class Excused : public testing::TestWithParam<const char*> {
 protected:
  static LogWorld::Make protocol() { return (*registry::find(GetParam()))->make; }
  void begin(bool excused) {
    world.start();
    world.cluster.run_for(2s);
    leader = world.nodes[NodeId(1)].leader;
    ASSERT_FALSE(leader.none());
    told = changes();
    if (excused) world.cluster.before_timers = Excuse::timer;
  }
  int changes() {
    int sum = 0;
    for (const auto& [id, node] : world.nodes) sum += node.leaders_told;
    return sum;
  }
  void silence(Duration time) {
    world.isolate(leader, 3);
    world.cluster.run_for(time);
    world.cluster.cut.clear();
    world.cluster.run_for(1s);
  }

  LogWorld world{1, {}, membership_of({1, 2, 3}), 4096, protocol()};
  NodeId leader;
  int told = 0;
};

TEST_P(Excused, SilenceKeepsTheLeader) {
  begin(true);
  silence(4s);
  EXPECT_EQ(changes(), told);
}

TEST_P(Excused, IsOnlyWhatTheHostSays) {
  begin(true);
  world.cluster.run_for(1s);
  world.cluster.before_timers.reset();
  silence(1s);
  EXPECT_GT(changes(), told);
}

TEST_P(Excused, SilenceEndsTheLeaderAtLast) {
  begin(true);
  world.isolate(leader, 3);
  world.cluster.run_for(Excuse::longest + 2s);
  for (const auto& [id, node] : world.nodes) {
    EXPECT_NE(node.leader, leader) << id.value;
    EXPECT_EQ(node.leader.none(), id == leader) << id.value;
  }
}

TEST_P(Excused, BringsNoLeaderBackThatWasGivenUp) {
  begin(false);
  world.isolate(leader, 3);
  while (std::ranges::any_of(
      world.nodes, [&](const auto& each) { return each.first != leader && each.second.leader == leader; }))
    world.cluster.run_for(1ms);
  world.cluster.before_timers = Excuse::timer;
  for (int step = 0; step < 1000; ++step) {
    world.cluster.run_for(1ms);
    for (const auto& [id, node] : world.nodes) ASSERT_TRUE(id == leader || node.leader != leader) << id.value;
  }
}

TEST_P(Excused, SlowDisksKeepTheLeader) {
  begin(true);
  world.cluster.faults.min_sync = world.cluster.faults.max_sync = 2s;
  world.propose(leader, "large");
  world.cluster.run_for(1900ms);
  world.cluster.faults = {};
  EXPECT_TRUE(world.settle(ids(3)));
  EXPECT_EQ(changes(), told);
}

TEST_P(Excused, AlwaysChangesNothingThatIsAgreed) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    LogWorld harried(seed, mild, membership_of({1, 2, 3}), 8, protocol());
    harried.cluster.before_timers = Excuse::timer;
    run_under_faults(harried);
  }
}

INSTANTIATE_TEST_SUITE_P(Protocols, Excused, testing::Values("raft", "multi_paxos", "zab", "paxos"),
                         [](const auto& each) { return std::string(each.param); });

}  // namespace
}  // namespace quorate::test
