// Members with different settings of `accept_quorum`: the rule in quorums.h.
#include "replog/multi_paxos/test_node.h"
#include "replog/testing/log_runs.h"

namespace quorate::multi_paxos {
namespace {

TEST(MultiPaxosQuorums, AnAcceptorReportsASmallQuorumAlsoAfterARestart) {
  TestNode node(n3, {1, 2, 3, 4, 5});
  node.receive(n1, Prepare{ballot(1, n1), Index(1), {}, 2});
  EXPECT_EQ(node.sent<Promise>().at(0).after, node.unsynced.back().ticket);
  node.sync();
  TestNode again(n3, {1, 2, 3, 4, 5}, {}, node.disk);
  again.now += 1s;
  again.receive(n2, Prepare{ballot(2, n2), Index(1)});
  EXPECT_EQ(again.sent<Promise>().at(0).message.smallest_quorum, 2U);
}

TEST(MultiPaxosQuorums, AProposerThatHearsOfASmallQuorumWaitsForMorePromises) {
  TestNode node(n1, {1, 2, 3, 4, 5});
  node.sync();
  node.campaign();
  const Ballot asked = node.sent<Poll>().at(0).message.ballot;
  for (const NodeId from : {n2, n3}) node.receive(from, PollReply{asked, true, {}, {}, {}});
  node.sync();
  node.receive(n2, Promise{asked, Index(1), {}, {}, {}});
  node.receive(n3, Promise{asked, Index(1), {}, {}, {}, {}, 2});
  EXPECT_TRUE(node->leader().none()) << "nodes 4 and 5 may have chosen a value";
  node.receive(n4, Promise{asked, Index(1), {}, {}, {}});
  EXPECT_EQ(node->leader(), n1);
}

TEST(MultiPaxosQuorums, TheRepairOfALogKeepsTheSmallQuorum) {
  std::map<RecordKey, Bytes> records{{initial_key, codec::encode(test::membership_of({1, 2, 3, 4, 5}))},
                                     {quorum_key, codec::encode(std::uint64_t{2})}};
  const auto writes = rejoin(n3, records, std::nullopt).value();
  Recovered anew;
  for (const Write& write : writes) test::apply(anew, write);
  EXPECT_EQ(anew.records[quorum_key], records[quorum_key]);
  records[quorum_key] = codec::encode(std::uint64_t{1});
  EXPECT_FALSE(rejoin(n3, records, std::nullopt)) << "the lost log may have held the only copy of a value";
}

TEST(MultiPaxosQuorums, AVoterWhosePromiseIsNeededMustAnswerFirst) {
  World world(1, {}, test::membership_of({1, 2, 3}), 4096, {.accept_quorum = 1});
  world.joiner = {n4};
  const NodeId leader = world.lead();
  const auto add = [&](Role role) {
    auto members = test::membership_of({1, 2, 3, 4}).members;
    members.back().role = role;
    world.cluster.run_for(1s);
    world.cluster.ask(leader, rl::Reconfigure{++world.request, members, {}});
    world.cluster.run_for(1s);
    return world.in_force(leader).size();
  };
  EXPECT_EQ(add(Role::voter), 3U);
  EXPECT_EQ(world.nodes[leader].refused.at(0).reason, rl::Refusal::unhealthy);
  world.cluster.start(n4);
  add(Role::learner);
  EXPECT_EQ(add(Role::voter), 4U);
  EXPECT_EQ(world.nodes[leader].refused.size(), 1U);
}

TEST(MultiPaxosQuorums, VotersThatDiedAfterTheirPromiseAreRemovedOneByOne) {
  World world(1, {}, test::membership_of({1, 2, 3, 4, 5}), 4096, {.accept_quorum = 1});
  const NodeId leader = world.lead();
  auto members = test::membership_of({1, 2, 3, 4, 5}).members;
  std::swap(members.front(), members.at(leader.value - 1));
  world.cluster.run_for(1s);
  world.cluster.crash(members[3].id);
  world.cluster.crash(members[4].id);
  world.cluster.run_for(5s);
  while (members.size() > 3) {
    members.pop_back();
    world.cluster.ask(leader, rl::Reconfigure{++world.request, members, {}});
    world.cluster.run_for(5s);
    EXPECT_EQ(world.in_force(leader).size(), members.size());
  }
  EXPECT_TRUE(world.nodes[leader].refused.empty());
}

TEST(MultiPaxosQuorums, ARemovalThatWouldWaitForADeadVoterIsRefused) {
  World world(1, {}, test::membership_of({1, 2, 3}), 4096, {.accept_quorum = 1});
  const NodeId leader = world.lead();
  const NodeId next(leader.value % 3 + 1);
  world.cluster.run_for(1s);
  world.cluster.crash(next);
  world.cluster.crash(NodeId(next.value % 3 + 1));
  world.cluster.run_for(5s);
  world.reconfigure(leader, {leader.value, next.value});
  world.cluster.run_for(1s);
  EXPECT_EQ(world.nodes[leader].refused.at(0).reason, rl::Refusal::unhealthy);
  world.reconfigure(leader, {leader.value});
  world.propose(leader, "a");
  EXPECT_TRUE(world.settle({leader}, 1s));
  EXPECT_EQ(world.in_force(leader).size(), 1U);
}

TEST(MultiPaxosQuorums, ALeaderStaysWhileASuccessorWouldNeedADeadVoter) {
  World world(1, {}, test::membership_of({1, 2, 3, 4, 5}), 4096, {.accept_quorum = 1});
  const NodeId leader = world.lead();
  auto others = test::membership_of({1, 2, 3, 4, 5}).members;
  std::erase_if(others, [&](const Member& member) { return member.id == leader; });
  world.cluster.crash(others.back().id);
  world.cluster.run_for(5s);
  world.cluster.ask(leader, rl::Reconfigure{++world.request, others, {}});
  world.cluster.run_for(5s);
  ASSERT_EQ(world.in_force(leader).size(), 5U);
  EXPECT_EQ(world.nodes[leader].refused.at(0).reason, rl::Refusal::unhealthy);
}

TEST(MultiPaxosQuorums, EachStartMayHaveAnotherSetting) {
  for (std::uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    const bool changes = seed % 2 == 0;
    test::LogWorld world(seed, changes ? test::mild : test::harsh, test::membership_of({1, 2, 3}), 8,
                         [&](const rl::Settings& settings, Recovered found) {
                           return make_with({.accept_quorum = rng.below(3)}, settings, std::move(found));
                         });
    changes ? test::run_membership_changes(world) : test::run_under_faults(world);
  }
}

}  // namespace
}  // namespace quorate::multi_paxos
