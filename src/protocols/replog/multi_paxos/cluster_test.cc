// A few nodes together: who leads, what reads see, how members change, who is brought a state.
#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos {
namespace {

using testing::ElementsAre;
using testing::SizeIs;

NodeId other(NodeId than, NodeId and_than = {}) {
  for (const NodeId id : {n1, n2, n3}) {
    if (id != than && id != and_than) return id;
  }
  return {};
}

TEST(MultiPaxosCluster, ExecutesInOrderWhatTheLeaderIsAsked) {
  World world(1);
  const NodeId leader = world.lead();
  for (int i = 0; i < 100; ++i) world.propose(leader, "p" + std::to_string(i));
  ASSERT_TRUE(world.settle(test::ids(3), 5s));
  EXPECT_EQ(world.nodes[n3].state.size(), 100U);
  EXPECT_EQ(world.nodes[n3].state.front(), "p0");
  EXPECT_EQ(world.nodes[n3].state.back(), "p99");
}

// The next in turn does not wait for the others.
TEST(MultiPaxosCluster, AnotherLeadsSoonAfterTheLeaderFellSilent) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    World world(seed);
    const NodeId leader = world.lead();
    world.cluster.run_for(200ms);
    world.cluster.crash(leader);
    EXPECT_TRUE(world.cluster.run_until([&] { return !world.leader().none(); }, 230ms)) << "seed " << seed;
  }
}

TEST(MultiPaxosCluster, ALeaderThatRestartsLeadsAgainAtOnce) {
  World world(3);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  world.cluster.crash(leader);
  world.cluster.start(leader);
  EXPECT_TRUE(world.cluster.run_until([&] { return world.leader() == leader; }, 50ms));
}

TEST(MultiPaxosCluster, ASilentLeaderIsNotDisturbedByWhoCanNotHearIt) {
  World world(5);
  const NodeId leader = world.lead();
  const NodeId deaf = other(leader);
  world.cluster.cut.insert({leader, deaf});
  world.cluster.cut.insert({deaf, leader});
  const Ballot before = world.at(leader).acceptor().promised();
  world.cluster.run_for(3s);
  EXPECT_EQ(world.at(leader).acceptor().promised(), before);
  world.propose(leader, "a");  // and who does not hear it still learns what is decided
  EXPECT_TRUE(world.settle({leader, other(leader, deaf)}, 1s));
  EXPECT_TRUE(world.settle(test::ids(3), 3s));
}

// The only node with links to a quorum lacks most of the log: it leads, and learns it (Omni-Paxos, §2).
TEST(MultiPaxosCluster, TheOnlyOneThatReachesAQuorumLeadsHoweverLittleItKnows) {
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

TEST(MultiPaxosCluster, WhatWasLostOnTheWayIsSentAgain) {
  World world(9);
  const NodeId leader = world.lead();
  world.cluster.drop = [](NodeId, NodeId, const Bytes& message) { return is<Accept>(message); };
  world.propose(leader, "a");
  world.cluster.run_for(10ms);
  world.cluster.drop = [](NodeId, NodeId, const Bytes& message) { return is<Accepted>(message); };
  world.cluster.run_for(100ms);
  world.cluster.drop = nullptr;
  EXPECT_TRUE(world.settle(test::ids(3), 400ms));
}

TEST(MultiPaxosCluster, ReadsSeeWhatWasExecutedAnywhereAskedOfAnyNode) {
  World world(11);
  const NodeId leader = world.lead();
  world.propose(leader, "a");
  ASSERT_TRUE(world.settle(test::ids(3), 1s));
  for (const NodeId id : test::ids(3)) world.read(id);
  EXPECT_TRUE(world.cluster.run_until([&] { return world.all_read(); }, 20ms));
  for (const NodeId id : test::ids(3)) EXPECT_THAT(world.nodes[id].reads, SizeIs(1));
}

TEST(MultiPaxosCluster, ManyReadsShareOneHeartbeat) {
  World world(11);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  int heartbeats = 0;
  world.cluster.on_message = [&](NodeId, NodeId, const Bytes& message) {
    heartbeats += is<Heartbeat>(message);
  };
  for (int i = 0; i < 100; ++i) world.read(leader);
  EXPECT_TRUE(world.cluster.run_until([&] { return world.all_read(); }, 10ms));
  EXPECT_LE(heartbeats, 6);
}

TEST(MultiPaxosCluster, UnderItsLeaseALeaderAnswersReadsAtOnce) {
  World world(11);
  const NodeId leader = world.lead();
  world.cluster.run_for(100ms);
  EXPECT_TRUE(world.at(leader).lease_valid(world.cluster.now()));
  world.isolate(leader, 3);
  world.cluster.run_for(150ms);  // before another can lead
  EXPECT_FALSE(world.at(leader).lease_valid(world.cluster.now()));
  EXPECT_TRUE(world.leader() == leader || world.leader().none());
}

TEST(MultiPaxosCluster, LeadershipIsHandedOverInARoundTrip) {
  World world(13);
  const NodeId leader = world.lead();
  const NodeId next = other(leader);
  world.cluster.ask(leader, rl::TransferLeadership{++world.request, next});
  EXPECT_FALSE(world.at(leader).lease_valid(world.cluster.now()));
  EXPECT_TRUE(world.cluster.run_until([&] { return world.nodes[leader].leader == next; }, 20ms));
  world.propose(next, "a");
  EXPECT_TRUE(world.settle(test::ids(3), 1s));
}

TEST(MultiPaxosCluster, MembersChangeToAnySet) {
  World world(15);
  world.joiner = {n4, n5};
  const NodeId leader = world.lead();
  world.cluster.start(n4);
  world.cluster.start(n5);
  world.propose(leader, "a");
  world.reconfigure(leader, {4, 5});
  world.propose(leader, "b");  // waits for the change, and is not lost
  EXPECT_TRUE(world.settle({n4, n5}, 3s));
  EXPECT_TRUE(world.cluster.run_until([&] { return world.leader() == n4 || world.leader() == n5; }, 3s));
  EXPECT_THAT(world.in_force(n4), ElementsAre(n4, n5));
  EXPECT_THAT(world.in_force(leader), ElementsAre(n4, n5));
  EXPECT_EQ(world.nodes[n5].state, (std::vector<std::string>{"a", "b"}));
}

// Reconfiguring a State Machine §2.2: a configuration decides nothing behind its last command.
TEST(MultiPaxosCluster, NothingIsProposedBehindAChangeBeforeItIsDecided) {
  World world(17);
  const NodeId leader = world.lead();
  world.cluster.drop = [](NodeId, NodeId, const Bytes& message) { return is<Accepted>(message); };
  world.reconfigure(leader, {1, 2});
  world.propose(leader, "a");
  world.cluster.run_for(100ms);
  EXPECT_EQ(world.at(leader).acceptor().at(world.at(leader).acceptor().last()).kind, EntryKind::membership);
  world.reconfigure(leader, {1, 2, 3});
  world.cluster.run_for(1ms);
  ASSERT_THAT(world.nodes[leader].refused, SizeIs(1));
  EXPECT_EQ(world.nodes[leader].refused.back().reason, rl::Refusal::change_pending);
}

// They hold the only copies until a majority of the new members has everything.
TEST(MultiPaxosCluster, WhoLeavesStaysUntilTheNewMembersHaveEverything) {
  World world(19);
  world.joiner = {n4, n5};
  const NodeId leader = world.lead();
  world.propose(leader, "a");
  world.reconfigure(leader, {4, 5});
  world.cluster.run_for(2s);  // nobody is there yet
  for (const NodeId id : test::ids(3)) EXPECT_EQ(world.nodes[id].membership.voters(), test::ids(3));
  world.cluster.start(n4);
  world.cluster.start(n5);
  EXPECT_TRUE(world.settle({n4, n5}, 5s));
  EXPECT_TRUE(world.settle(test::ids(5), 5s));
}

TEST(MultiPaxosCluster, WhoLacksWhatWasCutIsBroughtAState) {
  World world(21, {}, test::membership_of({1, 2, 3}), 2);
  const NodeId leader = world.lead();
  const NodeId late = other(leader);
  world.isolate(late, 3);
  for (int i = 0; i < 20; ++i) world.propose(leader, "p" + std::to_string(i));
  world.cluster.run_for(100ms);
  for (const NodeId id : test::ids(3)) world.snapshot(id);
  world.cluster.run_for(100ms);
  world.cluster.cut.clear();
  EXPECT_TRUE(world.settle(test::ids(3), 3s));
  EXPECT_GE(world.snapshots, 1);
}

TEST(MultiPaxosCluster, AllAtOnceRestartWithWhatWasAccepted) {
  World world(23);
  const NodeId leader = world.lead();
  for (int i = 0; i < 50; ++i) world.propose(leader, "p" + std::to_string(i));
  ASSERT_TRUE(world.settle(test::ids(3), 1s));
  for (const NodeId id : test::ids(3)) world.cluster.crash(id);
  for (const NodeId id : test::ids(3)) world.cluster.start(id);
  EXPECT_TRUE(world.settle(test::ids(3), 2s));
  for (const NodeId id : test::ids(3)) EXPECT_THAT(world.nodes[id].state, SizeIs(50));
}

}  // namespace
}  // namespace quorate::multi_paxos
