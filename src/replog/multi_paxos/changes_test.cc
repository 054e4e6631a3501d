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

}  // namespace
}  // namespace quorate::multi_paxos
