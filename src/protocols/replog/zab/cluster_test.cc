// A few nodes together: who leads, what happens to what was not committed, what reads see, how members
// change.
#include "replog/zab/test_node.h"

namespace quorate::zab {
namespace {

using testing::SizeIs;

NodeId other_than(NodeId one, NodeId another = {}) {
  for (const NodeId id : {n1, n2, n3}) {
    if (id != one && id != another) return id;
  }
  return {};
}

TEST(ZabCluster, CommitsInOrderWhatTheLeaderIsAsked) {
  World world(1);
  const NodeId leader = world.lead();
  for (int i = 0; i < 100; ++i) world.propose(leader, "p" + std::to_string(i));
  ASSERT_TRUE(world.settle(test::ids(3), 5s));
  EXPECT_EQ(world.nodes[n3].state.size(), 100U);
  EXPECT_EQ(world.nodes[n3].state.front(), "p0");
  EXPECT_EQ(world.nodes[n3].state.back(), "p99");
}

TEST(ZabCluster, AnotherLeadsSoonAfterTheLeaderFellSilent) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    World world(seed);
    const NodeId leader = world.lead();
    world.cluster.run_for(200ms);
    world.cluster.crash(leader);
    EXPECT_TRUE(world.cluster.run_until([&] { return !world.leader().none(); }, 230ms)) << "seed " << seed;
  }
}

// What a leader proposed and nobody heard of is dropped; what a follower has is carried over whole.
TEST(ZabCluster, WhatWasNotCommittedIsCarriedOverWholeOrDroppedWhole) {
  for (const bool heard : {false, true}) {
    World world(3);
    const NodeId leader = world.lead();
    world.cluster.run_for(100ms);
    const NodeId follower = other_than(leader);
    const NodeId away = other_than(leader, follower);
    world.isolate(away, 3);
    world.cluster.drop = [heard](NodeId, NodeId, const Bytes& message) {
      return is<Ack>(message) || (!heard && is<Propose>(message));
    };
    for (const char* text : {"a", "b", "c"}) world.propose(leader, text);
    world.cluster.run_for(20ms);
    world.cluster.crash(leader);
    world.cluster.drop = nullptr;
    world.cluster.cut.clear();
    ASSERT_TRUE(world.cluster.run_until([&] { return !world.leader().none(); }, 2s));
    world.cluster.run_for(100ms);
    world.cluster.start(leader);
    world.cluster.run_for(500ms);
    for (const NodeId id : test::ids(3)) EXPECT_EQ(world.nodes[id].state.size(), heard ? 3U : 0U);
  }
}

TEST(ZabCluster, WhoComesBackDisturbsNoLeader) {
  World world(5);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  const Epoch epoch = world.at(leader).current_epoch();
  world.isolate(other_than(leader), 3);
  world.cluster.run_for(3s);
  world.cluster.cut.clear();
  world.cluster.run_for(1s);
  EXPECT_EQ(world.leader(), leader);
  EXPECT_EQ(world.at(leader).current_epoch(), epoch);
  EXPECT_EQ(world.at(other_than(leader)).leader(), leader);
}

// The only node with links to a quorum lacks most of the history: it leads, and takes it over.
TEST(ZabCluster, TheOnlyOneThatReachesAQuorumLeadsHoweverLittleItHas) {
  World world(7, {}, test::membership_of({1, 2, 3, 4, 5}));
  const NodeId leader = world.lead();
  const NodeId late = leader == n1 ? n2 : n1;
  world.isolate(late, 5);
  for (int i = 0; i < 50; ++i) world.propose(leader, "p" + std::to_string(i));
  world.cluster.run_for(500ms);
  world.cluster.cut.clear();
  for (const NodeId a : test::ids(5)) {
    for (const NodeId b : test::ids(5)) {
      if (a != b && a != late && b != late) world.cluster.cut.insert({a, b});
    }
  }
  ASSERT_TRUE(world.cluster.run_until([&] { return world.at(late).leader() == late; }, 3s));
  world.propose(late, "last");
  EXPECT_TRUE(world.settle(test::ids(5), 5s));
}

TEST(ZabCluster, LeadershipIsHandedOverWithoutATimeOut) {
  World world(9);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  const NodeId next = other_than(leader);
  world.cluster.ask(leader, rl::TransferLeadership{1, next});
  EXPECT_TRUE(world.cluster.run_until([&] { return world.leader() == next; }, 50ms));
}

TEST(ZabCluster, ReadsSeeWhatWasCommittedAnywhereAskedOfAnyNode) {
  World world(11);
  const NodeId leader = world.lead();
  world.propose(leader, "a");
  ASSERT_TRUE(world.settle(test::ids(3), 1s));
  for (const NodeId id : test::ids(3)) world.read(id);
  EXPECT_TRUE(world.cluster.run_until([&] { return world.all_read(); }, 20ms));
  for (const NodeId id : test::ids(3)) EXPECT_THAT(world.nodes[id].reads, SizeIs(1));
}

TEST(ZabCluster, AnObserverHasEverythingAndCountsForNothing) {
  Membership members = test::membership_of({1, 2, 3});
  members.members[2].role = Role::learner;
  World world(13, {}, members);
  const NodeId leader = world.lead();
  world.propose(leader, "a");
  ASSERT_TRUE(world.settle(test::ids(3), 1s));
  world.isolate(leader == n1 ? n2 : n1, 3);  // the only other one that votes
  world.propose(leader, "b");
  EXPECT_FALSE(world.settle({leader, n3}, 1s));
}

TEST(ZabCluster, AMachineThatWasPausedKeepsItsLeader) {
  World world(15);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  world.cluster.stand_still(2s);
  world.cluster.run_for(1s);
  EXPECT_EQ(world.leader(), leader);
}

}  // namespace
}  // namespace quorate::zab
