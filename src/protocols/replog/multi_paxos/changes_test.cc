// Around a change of members: restarts, leases, who may go, and what hosts are told.
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Membership with_learners(const std::vector<std::uint64_t>& voters, const std::vector<NodeId>& learners) {
  Membership all = test::membership_of(voters);
  for (const NodeId id : learners) all.members.push_back({id, Role::learner, {}});
  return all;
}

Entry change(std::uint64_t slot, const Membership& from, const Membership& to) {
  return {Epoch(1), Index(slot), EntryKind::membership,
          codec::encode(Change{to.members, {}, {}, from.members, Index(slot - 1)})};
}

void lead_by_1(World& world) {
  world.cluster.ask(world.lead(), rl::TransferLeadership{++world.request, n1});
  world.cluster.run_for(200ms);
  ASSERT_EQ(world.leader(), n1);
}

TEST(MultiPaxosChanges, ARestartDoesNotWaitForAMemberThatHasGone) {
  World world(1, {}, test::membership_of({1, 2}));
  lead_by_1(world);
  world.reconfigure(n1, {1});
  ASSERT_TRUE(world.cluster.run_until([&] { return world.nodes[n2].membership.find(n2) == nullptr; }, 1s));
  world.cluster.crash(n2);
  world.cluster.crash(n1);
  world.cluster.start(n1);
  EXPECT_TRUE(world.cluster.run_until([&] { return world.leader() == n1; }, 3s));
}

TEST(MultiPaxosChanges, AChangeCountsAsHeldOnlyWhenARestartWouldFindItDecided) {
  const Membership next = with_learners({1, 2, 3}, {n4});
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {change(1, test::membership_of({1, 2, 3}), next)}, {}});
  node.sync();
  node.receive(n1, Heartbeat{ballot(1, n1), Index(1), 1, {}});
  EXPECT_EQ(node.sent<HeartbeatReply>().back().message.executed, Index());
  EXPECT_THAT(node.told<rl::Committed>(), IsEmpty());
  node.sync();
  node.receive(n1, Heartbeat{ballot(1, n1), Index(1), 2, {}});
  EXPECT_EQ(node.sent<HeartbeatReply>().back().message.executed, Index(1));
  EXPECT_EQ(TestNode(n2, {1, 2, 3}, {}, node.disk)->membership(), next);
}

TEST(MultiPaxosChanges, ALeaderWithASlowDiskKeepsWhoLeaves) {
  World world(1, {}, test::membership_of({1, 2}));
  lead_by_1(world);
  world.reconfigure(n1, {1});
  world.cluster.faults.min_sync = world.cluster.faults.max_sync = 80ms;
  bool told_to_go = false;
  world.cluster.on_message = [&](NodeId, NodeId, const Bytes& message) {
    if (is<Heartbeat>(message))
      told_to_go |= !std::get<Heartbeat>(*codec::decode<Message>(message)).taken_up.none();
  };
  ASSERT_TRUE(world.cluster.run_until([&] { return told_to_go; }, 1s));
  EXPECT_THAT(TestNode(n1, {1, 2}, {}, world.cluster.disk(n1))->membership().voters(), ElementsAre(n1));
}

// Nodes 2 and 3 accept the change that node 1 proposes, and then hear only each other.
void change_without_2_and_3(World& world, const std::vector<std::uint64_t>& voters) {
  world.cluster.drop = [&world](NodeId from, NodeId to, const Bytes&) {
    const auto apart = [](NodeId id) { return id == n2 || id == n3; };
    return apart(from) != apart(to) && !world.at(n1).acceptor().decided().none();
  };
  world.reconfigure(n1, voters);
}

TEST(MultiPaxosChanges, ALeaseFromNewMembersHoldsAgainstALeaderOfTheOldOnes) {
  World world(1, {}, with_learners({1, 2, 3}, {n4, n5}));
  lead_by_1(world);
  change_without_2_and_3(world, {1, 4, 5});
  ASSERT_TRUE(world.cluster.run_until([&] { return world.at(n2).phase() == Phase::leading; }, 1s));
  world.cluster.drop = nullptr;
  world.isolate(n1, 5);
  ASSERT_TRUE(world.at(n1).lease_valid(world.cluster.now()));
  const auto another_leads = [&] {
    return std::ranges::any_of(std::vector{n2, n4, n5},
                               [&](NodeId id) { return world.at(id).leader() == id; });
  };
  ASSERT_TRUE(world.cluster.run_until(another_leads, 1s));
  EXPECT_FALSE(world.at(n1).lease_valid(world.cluster.now()));
}

// It answered node 1, and follows node 2, which has not asked it for a promise.
TestNode following_unasked() {
  TestNode node(n3);
  node.receive(n1, Heartbeat{ballot(1, n1), {}, 1, {}, Index()});
  node.receive(n2, Accept{ballot(2, n2), {value(2, 1, "a")}, {}});
  node.sync();
  EXPECT_THAT(node.sent<Accepted>(), SizeIs(1));
  return node;
}

TEST(MultiPaxosChanges, WhoFollowsUnaskedPromisesNothingWhileTheEarlierLeaseMayLast) {
  TestNode node = following_unasked();
  node.now += 149ms;
  node.receive(n2, Prepare{ballot(2, n2), Index(1)});
  node.receive(n4, Prepare{ballot(3, n4), Index(1), ballot(2, n2)});
  node.receive(n2, TakeOver{ballot(2, n2)});
  EXPECT_THAT(node.sent<Promise>(), IsEmpty());
  EXPECT_THAT(node.sent<Prepare>(), IsEmpty());
  node.now += 1ms;
  node.receive(n2, Prepare{ballot(2, n2), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), SizeIs(1));
}

TEST(MultiPaxosChanges, ARestartKeepsTheEarlierLease) {
  TestNode node(n3, {1, 2, 3}, {}, following_unasked().disk);
  node.receive(n2, Prepare{ballot(2, n2), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), IsEmpty());
}

TEST(MultiPaxosChanges, AnEarlierLeaseThatIsKnownToBeOverDelaysNobody) {
  TestNode handed_over = following_unasked();
  handed_over.receive(n2, Prepare{ballot(2, n2), Index(1), ballot(1, n1)});
  EXPECT_THAT(handed_over.sent<Promise>(), SizeIs(1));

  TestNode taken_over = following_unasked();
  taken_over.receive(n2, Heartbeat{ballot(2, n2), {}, 1, {}, Index(1)});
  taken_over.receive(n2, TakeOver{ballot(2, n2)});
  EXPECT_THAT(taken_over.sent<Prepare>(), SizeIs(2));
}

// A host that has applied a removal tells the member, which stops for good.
TEST(MultiPaxosChanges, NoHostDismissesAVoterThatIsStillNeeded) {
  World world(1, {}, test::membership_of({1, 2, 3, 4}));
  lead_by_1(world);
  change_without_2_and_3(world, {1, 2, 3});
  world.cluster.run_for(100ms);
  ASSERT_THAT(world.at(n1).membership().voters(), ElementsAre(n1, n2, n3));
  const auto& host = world.nodes[n1];
  if (host.membership.find(n4) == nullptr && host.told.back().membership.find(n4) == nullptr)
    world.cluster.crash(n4);
  world.cluster.drop = nullptr;
  world.cluster.crash(n1);
  world.insist("a", n2);
  ASSERT_TRUE(world.settle({n2, n3}, 5s));
  EXPECT_THAT(world.in_force(n2), ElementsAre(n1, n2, n3));
}

TEST(MultiPaxosChanges, ARemovalWaitsForNoHeartbeat) {
  World world(1);
  lead_by_1(world);
  ASSERT_TRUE(
      world.cluster.run_until([&] { return world.at(n1).lease_valid(world.cluster.now() + 145ms); }, 1s));
  world.reconfigure(n1, {1, 2});  // right behind one
  world.propose(n1, "a");
  EXPECT_TRUE(world.settle({n1, n2}, 15ms));
}

TEST(MultiPaxosChanges, WhileARemovalWaitsTheHostKnowsOldAndNewMembers) {
  const Entry removal = change(1, test::membership_of({1, 2, 3}), test::membership_of({2, 4, 5}));
  TestNode node(n2);
  node.receive(n1, Learned{Index(1), {}, {removal}, Index(1), Epoch(1), {}});
  node.sync();
  TestNode again(n2, {1, 2, 3}, {}, node.disk);
  for (TestNode* each : {&node, &again}) {
    const auto told = each->told<rl::MembershipChanged>().back();
    EXPECT_THAT(told.membership.voters(), ElementsAre(n2, n4, n5));
    EXPECT_THAT(told.membership.departing, SizeIs(2));
    each->receive(n1, Heartbeat{ballot(1, n1), Index(1), 1, Index(1)});
    EXPECT_THAT(each->told<rl::Committed>(), SizeIs(1));
    EXPECT_THAT(each->told<rl::MembershipChanged>().back().membership.departing, IsEmpty());
  }
}

TEST(MultiPaxosChanges, ATakeUpThatComesWithoutNewValuesReleasesTheRemoval) {
  const Entry removal = change(1, test::membership_of({1, 2, 3}), test::membership_of({1, 2}));
  Learned learned{Index(1), {}, {removal}, Index(1), Epoch(1), {}};
  TestNode node(n2);
  node.receive(n1, learned);
  node.sync();
  EXPECT_THAT(node.told<rl::Committed>(), IsEmpty());
  learned.taken_up = Index(1);
  node.receive(n1, learned);
  EXPECT_THAT(node.told<rl::Committed>(), SizeIs(1));
}

TEST(MultiPaxosChanges, ExecutingAChangeDoesNotHideTheNextFromTheHost) {
  const Membership first = with_learners({1, 2, 3}, {n4});
  TestNode node(n3);
  node.receive(n1, Accept{ballot(1, n1), {change(1, test::membership_of({1, 2, 3}), first)}, {}});
  node.sync();
  node.receive(n1, Accept{ballot(1, n1), {change(2, first, test::membership_of({4, 5}))}, Index(1)});
  node.sync();
  node.receive(n1, Decided{ballot(1, n1), Index(2)});
  node.sync();
  EXPECT_THAT(node.told<rl::MembershipChanged>().back().membership.voters(), ElementsAre(n4, n5));
}

TEST(MultiPaxosChanges, AStateDoesNotHideTheNextChangeFromTheHost) {
  const Membership first = test::membership_of({1, 2, 3});
  TestNode node(n3);
  node.receive(n1, Accept{ballot(1, n1), {change(5, first, test::membership_of({4, 5}))}, {}});
  node.ask(rl::SnapshotReceived{n1, Epoch(1), {Index(4), Epoch(1), first, {}}});
  node.sync();
  node.receive(n1, Decided{ballot(1, n1), Index(5)});
  EXPECT_THAT(node.told<rl::MembershipChanged>().back().membership.voters(), ElementsAre(n4, n5));
}

TEST(MultiPaxosChanges, ARemovedLeaderThatCanNotCatchUpIsNotFollowedForEver) {
  World world(1, {}, with_learners({1, 2, 3}, {n4}), 0);
  lead_by_1(world);
  change_without_2_and_3(world, {1, 2, 4});
  world.cluster.run_for(50ms);
  world.reconfigure(n1, {1, 4});
  world.propose(n1, "a");
  world.cluster.run_for(70ms);
  for (const NodeId id : {n1, n4}) world.snapshot(id);
  ASSERT_EQ(world.at(n4).acceptor().base(), Index(3));
  ASSERT_TRUE(world.cluster.run_until([&] { return world.at(n2).phase() == Phase::leading; }, 1s));
  world.cluster.drop = nullptr;
  ASSERT_TRUE(world.cluster.run_until([&] { return world.at(n1).leader() == n2; }, 1s));
  world.insist("b", n1);
  EXPECT_TRUE(world.settle({n1, n4}, 5s));
}

}  // namespace
}  // namespace quorate::multi_paxos
