// A follower by itself, one test for each rule.
#include "core/alternatives.h"
#include "replog/zab/test_node.h"

namespace quorate::zab {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

TEST(ZabElection, TheMostRecentHistoryIsVotedForThenTheGreatestId) {
  const auto vote = [](Zxid mine, Zxid theirs, Epoch peer_epoch, NodeId self, NodeId other) {
    Recovered disk = found({}, 3, self, 1);
    disk.snapshot = SnapshotMeta{mine.index, mine.epoch, test::membership_of({1, 2, 3}), {}};
    TestNode node(self, disk);
    node.receive(other, Notification{ServerState::looking, other, peer_epoch, theirs, true, true, {}});
    return node.sent<Notification>().back().message.leader;
  };
  EXPECT_EQ(vote(zxid(1, 5), zxid(1, 4), Epoch(2), n3, n1), n1) << "currentEpoch comes first";
  EXPECT_EQ(vote(zxid(1, 5), zxid(1, 6), Epoch(1), n3, n1), n1) << "then the last zxid";
  EXPECT_EQ(vote(zxid(1, 5), zxid(1, 4), Epoch(1), n1, n3), n1);
  EXPECT_EQ(vote(zxid(1, 5), zxid(1, 5), Epoch(1), n1, n3), n3) << "then the id";
}

// An epoch may have begun without a transaction of its own: what it made its own is more recent all the same.
TEST(ZabElection, ANodeCountsTheEpochWhoseHistoryItHas) {
  TestNode node(n1, found({1, 1}, 3, n1, 3));
  node.receive(n3, Notification{ServerState::looking, n3, Epoch(2), zxid(2, 3), true, true, {}});
  EXPECT_EQ(node.sent<Notification>().back().message.leader, n1);
}

TEST(ZabElection, WhoReachesNoQuorumDoesNotStand) {
  TestNode node(n3, {}, {1, 2, 3, 4, 5});
  node.receive(n1, Notification{ServerState::looking, {}, {}, {}, false, true, {}});
  node.receive(n2, Notification{ServerState::looking, {}, {}, {}, false, false, {}});  // does not hear it
  EXPECT_FALSE(node.sent<Notification>().back().message.stands);
  node.receive(n2, Notification{ServerState::looking, {}, {}, {}, false, true, {}});
  EXPECT_TRUE(node.sent<Notification>().back().message.stands);
}

TEST(ZabReconfiguration, ARemovedMemberConfirmsItsRemovalOnlyWhenThatIsDurable) {
  TestNode node(n3);
  node.join(n1, 1);
  const Entry removal{Epoch(1), Index(1), EntryKind::membership, codec::encode(test::membership_of({1, 2}))};
  node.receive(n1, Propose{Epoch(1), Index(), {removal}, Index(1)});
  const auto confirmed = [&](std::uint64_t round) {
    node.forget();
    node.receive(n1, Ping{Epoch(1), round, Index(1), true, false});
    return node.sent<Ping>().at(0).message.commit;
  };
  EXPECT_EQ(confirmed(1), Index());
  node.sync();
  EXPECT_EQ(confirmed(2), Index(1));
}

Notification elected(NodeId leader, Zxid last) {
  return {ServerState::leading, leader, last.epoch, last, false, true, {}};
}

// It does not stand any more, and may need those that voted for others.
TEST(ZabElection, WhoWasElectedIsFollowedUnlessSomebodyBetterStands) {
  TestNode node(n2, found({1, 1}, 1, n1, 1));
  node.receive(n1, Notification{ServerState::looking, n2, Epoch(1), zxid(1, 1), false, true, {}});
  node.receive(n3, elected(n3, zxid(1, 1)));
  EXPECT_EQ(node->state(), ServerState::looking);
  node.receive(n3, elected(n3, zxid(1, 2)));
  EXPECT_EQ(node->state(), ServerState::following);
  EXPECT_THAT(node.sent<FollowerInfo>(), SizeIs(1));
}

TEST(ZabElection, OfTwoThatWereElectedAtOnceTheLesserGivesWay) {
  TestNode node(n2);
  node.receive(n1, Notification{ServerState::looking, n2, {}, {}, false, true, {}});
  node.now += 20ms;
  node.fire(Zab::election_timer);
  ASSERT_EQ(node->state(), ServerState::leading);
  node.receive(n1, elected(n1, {}));
  EXPECT_EQ(node->state(), ServerState::leading);
  node.receive(n3, elected(n3, {}));
  EXPECT_EQ(node->state(), ServerState::following);
}

// A node that missed a change of members would else be heard now and then only, and its voice come and go.
TEST(ZabElection, WhoStandsIsToldAgainAndAgainThoughItIsNoMember) {
  TestNode node(n2);
  for (std::size_t times = 1; times <= 3; ++times) {
    node.now += 30ms;
    node.receive(n4, Notification{ServerState::looking, n4, Epoch(1), zxid(1, 1), true, true, {}});
    const auto all = node.sent<Notification>();
    EXPECT_EQ(std::ranges::count(all, n4, &TestNode::Sent<Notification>::to), times);
  }
}

TEST(ZabFollower, AcceptedEpochIsDurableBeforeItIsTold) {
  TestNode node(n2);
  node.follow(n1);
  node.receive(n1, LeaderInfo{Epoch(4), {}});
  const auto ack = node.sent<AckEpoch>();
  ASSERT_THAT(ack, SizeIs(1));
  EXPECT_TRUE(node.waits_for(ack[0].after, accepted_epoch_key));
}

TEST(ZabFollower, AnEpochIsPromisedToOneLeaderAlone) {
  TestNode node(n2);
  node.follow(n1);
  node.receive(n1, LeaderInfo{Epoch(4), {}});
  node.receive(n1, Resign{Epoch(4), n3, false});
  node.forget();
  node.receive(n3, LeaderInfo{Epoch(4), {}});
  EXPECT_THAT(node.sent<AckEpoch>(), IsEmpty());
  EXPECT_EQ(node.sent<FollowerInfo>().at(0).message.accepted_epoch, Epoch(4));
}

TEST(ZabFollower, NothingOfAnEarlierEpochIsAccepted) {
  TestNode node(n2);
  node.join(n1, 4);
  node.receive(n1, Resign{Epoch(4), n3, false});
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  node.receive(n3, Diff{Epoch(5), {}, {}, {}});
  node.receive(n1, Propose{Epoch(4), {}, {txn(4, 1)}, {}});
  node.receive(n3, Propose{Epoch(4), {}, {txn(4, 1)}, {}});
  EXPECT_TRUE(node->history().last().index.none());
}

// The reverse order would lose what was committed: a node that looks more recent than it is.
TEST(ZabFollower, CurrentEpochIsWrittenBehindTheHistoryAndBeforeTheAcknowledgement) {
  TestNode node(n2);
  node.follow(n1);
  node.receive(n1, LeaderInfo{Epoch(4), {}});
  node.receive(n1, NewLeader{Epoch(4), zxid(4, 2)});
  node.receive(n1, Diff{Epoch(4), {}, {txn(3, 1)}, {}});
  node.receive(n1, NewLeader{Epoch(4), zxid(4, 2)});
  EXPECT_EQ(node->current_epoch(), Epoch()) << "the second transaction is missing";
  node.receive(n1, Propose{Epoch(4), Index(1), {txn(3, 2)}, {}});
  node.forget();
  node.receive(n1, NewLeader{Epoch(4), zxid(4, 2)});
  EXPECT_EQ(node->current_epoch(), Epoch(4));
  const auto ack = node.sent<Ack>();
  ASSERT_THAT(ack, SizeIs(1));
  EXPECT_TRUE(ack[0].message.current);
  EXPECT_TRUE(node.waits_for(ack[0].after, current_epoch_key));
}

TEST(ZabFollower, CutsWhatTheLeaderLacksAndSaysWhereItEndsThen) {
  TestNode node(n2, found({1, 1, 2, 2}, 2, n1, 2));
  node.follow(n3);
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  node.forget();
  node.receive(n3, Trunc{Epoch(5), zxid(2, 9), zxid(1, 1)});  // that is not where it ends
  EXPECT_EQ(node->history().last(), zxid(2, 4));
  node.forget();
  node.receive(n3, Trunc{Epoch(5), zxid(2, 4), zxid(1, 7)});
  EXPECT_EQ(node->history().last(), zxid(1, 2));
  EXPECT_EQ(node.sent<AckEpoch>().at(0).message.zxid, zxid(1, 2));
}

TEST(ZabFollower, TakesADiffOnlyBehindWhereItEnds) {
  TestNode node(n2, found({1, 1, 2, 2}, 2, n1, 2));
  node.follow(n3);
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  node.forget();
  node.receive(n3, Diff{Epoch(5), zxid(1, 2), {txn(3, 3), txn(3, 4), txn(3, 5)}, {}});
  EXPECT_EQ(node->history().last(), zxid(2, 4));
  EXPECT_EQ(node.sent<AckEpoch>().at(0).message.zxid, zxid(2, 4));
}

TEST(ZabFollower, TheSameProposalMayComeTwice) {
  TestNode node(n2);
  node.join(n1, 4);
  node.receive(n1, Propose{Epoch(4), {}, {txn(4, 1), txn(4, 2)}, {}});
  node.receive(n1, Propose{Epoch(4), {}, {txn(4, 1), txn(4, 2), txn(4, 3)}, Index(2)});
  EXPECT_EQ(node->history().last(), zxid(4, 3));
  EXPECT_EQ(node->commit(), Index(2));
}

TEST(ZabFollower, SaysWhereAGapBegins) {
  TestNode node(n2);
  node.join(n1, 4);
  node.receive(n1, Propose{Epoch(4), Index(3), {txn(4, 4)}, {}});
  const auto ack = node.sent<Ack>();
  ASSERT_THAT(ack, SizeIs(1));
  EXPECT_TRUE(ack[0].message.missing);
  EXPECT_EQ(ack[0].message.index, Index());
}

TEST(ZabFollower, ALeaderThatLacksWhatIsCommittedStopsTheNode) {
  TestNode node(n2);
  node.join(n1, 4);
  node.receive(n1, Propose{Epoch(4), {}, {txn(4, 1), txn(4, 2)}, Index(2)});
  node.sync();
  node.receive(n1, Resign{Epoch(4), n3, false});
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  node.receive(n3, Trunc{Epoch(5), zxid(4, 2), zxid(4, 1)});
  EXPECT_THAT(node.told<rl::Halt>(), SizeIs(1));
}

// What a lease rests on.
TEST(ZabFollower, WhoSentAPingBackAcceptsNoOtherLeaderForAWhile) {
  TestNode node(n2);
  node.join(n1, 4);
  node.receive(n1, Ping{Epoch(4), 1, {}, true, false});
  ASSERT_THAT(node.sent<Ping>(), SizeIs(1));
  // One that says it is in office in epoch 5, and asks for another one: it may be deposed itself.
  node.receive(n3, Notification{ServerState::leading, n3, Epoch(5), {}, false, true, Epoch(5)});
  ASSERT_EQ(node->state(), ServerState::following);
  node.forget();
  node.receive(n3, LeaderInfo{Epoch(6), {}});
  EXPECT_THAT(node.sent<AckEpoch>(), IsEmpty());
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  EXPECT_THAT(node.sent<AckEpoch>(), SizeIs(1));
  node.now += 151ms;
  node.receive(n3, LeaderInfo{Epoch(6), {}});
  EXPECT_THAT(node.sent<AckEpoch>(), SizeIs(2));
}

TEST(ZabRejoin, WhoLostEntriesGivesNoPromiseThatCountsUntilItHasALaterHistory) {
  Recovered disk = found({1, 1, 1}, 3, n1, 3);
  const auto writes = rejoin(n2, disk.records, std::nullopt);
  ASSERT_TRUE(writes);
  Recovered left;
  for (const Write& write : *writes) test::apply(left, write);
  TestNode node(n2, left);
  node.receive(n3, Notification{ServerState::leading, n3, {}, {}, false, true, Epoch(3)});
  node.receive(n3, LeaderInfo{Epoch(3), {}});
  EXPECT_THAT(node.sent<AckEpoch>(), IsEmpty()) << "the epoch in which it lost something is over for it";
  node.receive(n3, LeaderInfo{Epoch(5), {}});
  EXPECT_TRUE(node.sent<AckEpoch>().at(0).message.abstains);
  node.receive(n3, Diff{Epoch(5), {}, {txn(1, 1)}, {}});
  node.sync();
  EXPECT_THAT(node.told<rl::Rejoining>(), IsEmpty());
  node.receive(n3, NewLeader{Epoch(5), zxid(5, 1)});
  node.sync();
  ASSERT_THAT(node.told<rl::Rejoining>(), SizeIs(1));
  EXPECT_TRUE(node.told<rl::Rejoining>()[0].over);
}

TEST(ZabInput, RandomMessagesNeverBreakAnInvariant) {
  Rng rng(7);
  for (int round = 0; round < 60; ++round) {
    TestNode node(n2, round % 2 == 0 ? Recovered() : found({1, 1, 2}, 2, n1, 2));
    if (round % 3 == 0) node.join(n1, 4);
    if (round % 3 == 1) node.take_office({n3});
    for (int i = 0; i < 300; ++i) {
      const auto small = [&] { return rng.chance(0.9) ? rng.below(7) : rng.next(); };
      const auto any = [&] { return zxid(small(), small()); };
      const Zxid behind = any();
      std::vector<Entry> entries;
      for (std::uint64_t n = 0, count = rng.below(4); n < count; ++n)
        entries.push_back({Epoch(small()), behind.index + n + 1, static_cast<EntryKind>(rng.below(4)), {}});
      const Epoch epoch(small());
      const auto yes = [&] { return rng.chance(0.5); };
      const std::vector<Message> messages = {
          Notification{static_cast<ServerState>(rng.below(4)), NodeId(rng.below(4)), Epoch(small()), any(),
                       yes(), yes(), yes() ? epoch : Epoch()},
          FollowerInfo{epoch, NodeId(rng.below(4))},
          LeaderInfo{epoch, yes() ? std::optional(any()) : std::nullopt},
          AckEpoch{epoch, Epoch(small()), any(), yes(), yes(), yes() ? std::optional(any()) : std::nullopt,
                   behind, entries},
          Trunc{epoch, any(), any()},
          Diff{epoch, behind, entries, Index(small())},
          NewLeader{epoch, any()},
          UpToDate{epoch, Index(small())},
          Propose{epoch, behind.index, entries, Index(small())},
          Ack{epoch, Index(small()), yes(), yes()},
          Commit{epoch, Index(small())},
          Ping{epoch, small(), Index(small()), yes(), yes()},
          Resign{epoch, NodeId(rng.below(4)), yes()},
          Sync{small(), rl::ReadMode::quorum},
          SyncReply{small(), yes(), Index(small())},
      };
      with_alternative(messages[rng.below(messages.size())],
                       [&](const auto& m) { node.receive(NodeId(rng.below(5)), m); });
      if (yes()) node.sync();
      if (rng.chance(0.1)) node.fire(TimerId(rng.below(4)));
      node.forget();
      if (HasFailure()) FAIL() << "round " << round;
    }
  }
}

}  // namespace
}  // namespace quorate::zab
