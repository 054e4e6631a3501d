// A leader by itself, one test for each rule.
#include "replog/zab/test_node.h"

namespace quorate::zab {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

TEST(ZabDiscovery, ALeaderBeginsAnEpochThatNobodyOfAQuorumHasAccepted) {
  TestNode node(n1);
  node.lead({n2}, 7);
  EXPECT_EQ(node.epoch(), Epoch(8));
  EXPECT_EQ(node.sent<LeaderInfo>().front().message.epoch, Epoch(8));
}

TEST(ZabDiscovery, ItsOwnPromiseIsDurableBeforeItIsTold) {
  TestNode node(n1);
  node.receive(n2, Notification{ServerState::looking, n1, {}, {}, false, true, {}});
  node.receive(n3, Notification{ServerState::looking, n1, {}, {}, false, true, {}});
  node.receive(n2, FollowerInfo{});
  EXPECT_TRUE(node.waits_for(node.sent<LeaderInfo>().at(0).after, accepted_epoch_key));
}

// The paper's phase 1, step 2. Whatever the election came to: the history of an epoch is that of the most
// recent of a quorum.
TEST(ZabDiscovery, ALeaderTakesOverTheHistoryOfAFollowerThatIsAhead) {
  TestNode node(n1, found({1, 1, 1}, 1, n1, 1));
  node.lead({n2}, 3);
  node.forget();
  node.promise(n2, zxid(2, 4), Epoch(2));
  EXPECT_EQ(node->phase(), Phase::discovery);
  const auto asked = node.sent<LeaderInfo>();
  ASSERT_THAT(asked, SizeIs(1));
  EXPECT_EQ(asked[0].message.behind, zxid(1, 3));
  // Of what it has, the last two are not in there: they go, and the others come.
  node.receive(n2, AckEpoch{node.epoch(),
                            Epoch(2),
                            zxid(2, 4),
                            false,
                            false,
                            zxid(1, 3),
                            zxid(1, 1),
                            {txn(2, 2), txn(2, 3), txn(2, 4)}});
  EXPECT_EQ(node->history().last(), zxid(2, 4));
  EXPECT_EQ(node->phase(), Phase::synchronisation);
}

TEST(ZabDiscovery, ThePromiseOfWhoLostEntriesDoesNotCount) {
  TestNode node(n1);
  node.lead({n2, n3});
  node.receive(n2, AckEpoch{node.epoch(), {}, {}, false, true, {}, {}, {}});
  EXPECT_EQ(node->phase(), Phase::discovery);
  node.promise(n3, {}, {});
  EXPECT_EQ(node->phase(), Phase::synchronisation);
}

// Or it would wait for ever, and keep others from being elected.
TEST(ZabDiscovery, ALeaderThatOnlyThoseFollowWhoLostEntriesGoes) {
  TestNode node(n1);
  node.lead({n2});
  for (int i = 0; i < 6; ++i) {
    node.receive(n2, AckEpoch{node.epoch(), {}, {}, false, true, {}, {}, {}});
    node.now += 30ms;
    node.fire(Zab::tick_timer);
  }
  EXPECT_EQ(node->state(), ServerState::looking);
}

TEST(ZabDiscovery, WhoIsAheadAndNotNeededForAQuorumChangesNothing) {
  TestNode node(n1, found({1, 1}, 1, n1, 1));
  node.lead({n2, n3}, 1);
  node.promise(n2, zxid(1, 2), Epoch(1));
  EXPECT_EQ(node->phase(), Phase::synchronisation);
  node.forget();
  node.promise(n3, zxid(1, 5), Epoch(1));
  const auto cut = node.sent<Trunc>();
  ASSERT_THAT(cut, SizeIs(1)) << "what was not committed is dropped";
  EXPECT_EQ(cut[0].message.to, zxid(1, 2));
}

class ZabSynchronisation : public testing::Test {
 protected:
  ZabSynchronisation() : node(n1, found({1, 1, 2, 2}, 2, n1, 2)) {
    node.lead({n2, n3}, 2);
    node.promise(n2, zxid(2, 4), Epoch(2));
    node.sync();
    node.forget();
  }
  TestNode node;
};

TEST_F(ZabSynchronisation, WhoseHistoryEndsInTheLeadersGetsADiff) {
  node.promise(n3, zxid(1, 2), Epoch(1));
  const auto diff = node.sent<Diff>();
  ASSERT_THAT(diff, SizeIs(1));
  EXPECT_EQ(diff[0].message.behind, zxid(1, 2));
  EXPECT_THAT(diff[0].message.entries, SizeIs(2));
  EXPECT_THAT(node.sent<NewLeader>(), SizeIs(1));
}

TEST_F(ZabSynchronisation, WhoHasWhatTheLeaderLacksIsToldWhereToCut) {
  node.promise(n3, zxid(1, 5), Epoch(1));
  const auto cut = node.sent<Trunc>();
  ASSERT_THAT(cut, SizeIs(1));
  EXPECT_EQ(cut[0].message.from, zxid(1, 5));
  EXPECT_EQ(cut[0].message.to, zxid(1, 2));
}

TEST(ZabSnapshots, WhoNeedsWhatWasCutAwayIsBroughtAState) {
  Recovered disk = found({}, 2, n1, 2);
  disk.snapshot = SnapshotMeta{Index(9), Epoch(2), test::membership_of({1, 2, 3}), {}};
  TestNode node(n1, disk);
  node.lead({n2, n3}, 2);
  node.promise(n2, zxid(2, 9), Epoch(2));
  node.promise(n3, zxid(2, 8), Epoch(2));
  const auto brought = node.told<rl::SendSnapshot>();
  ASSERT_THAT(brought, SizeIs(1));
  EXPECT_EQ(brought[0].to, n3);
}

// A new leader's whole history counts as committed, whoever proposed it; and none of it before a quorum has
// made the epoch its own.
TEST_F(ZabSynchronisation, AllThatALeaderBeginsWithIsCommittedByNewLeader) {
  node.acknowledge(n2, 4, false);
  EXPECT_THAT(node.told<rl::Committed>(), IsEmpty());
  EXPECT_TRUE(node->leader().none());
  node.acknowledge(n2, 4);
  EXPECT_EQ(node->leader(), n1);
  EXPECT_EQ(node->commit(), Index(4));
  EXPECT_THAT(node.sent<UpToDate>(), testing::Not(IsEmpty()));
}

TEST(ZabBroadcast, CommitsWhatAQuorumHasDurably) {
  TestNode node(n1);
  node.take_office({n2});
  node.propose("a");
  ASSERT_THAT(node.sent<Propose>(), SizeIs(1));
  node.acknowledge(n2, 1);
  EXPECT_EQ(node->commit(), Index()) << "its own copy is not durable yet";
  node.sync();
  EXPECT_EQ(node->commit(), Index(1));
  EXPECT_THAT(node.sent<Commit>(), SizeIs(1));
}

// Between NEWLEADER and UPTODATE, and before: a follower that comes late is sent what is proposed meanwhile,
// and counts for it only when the epoch is its own.
TEST(ZabBroadcast, AFollowerThatIsBeingSynchronisedGetsProposalsAndDoesNotCount) {
  TestNode node(n1, {}, {1, 2, 3, 4, 5});
  node.take_office({n2, n3});
  node.receive(n4, FollowerInfo{});
  node.promise(n4, {}, {});
  node.acknowledge(n4, 0, false);
  node.forget();
  node.propose("a");
  EXPECT_THAT(node.sent<Propose>(), SizeIs(3));
  node.sync();
  node.acknowledge(n2, 1);
  node.acknowledge(n4, 1, false);
  EXPECT_EQ(node->commit(), Index());
  node.acknowledge(n4, 1);
  EXPECT_EQ(node->commit(), Index(1));
}

TEST(ZabBroadcast, WhatWasLostOnTheWayIsSentOnceMore) {
  TestNode node(n1);
  node.take_office({n2});
  for (const char* text : {"a", "b", "c"}) node.propose(text);
  node.forget();
  node.receive(n2, Ack{node.epoch(), Index(), true, true});
  node.receive(n2, Ack{node.epoch(), Index(), true, true});  // of the next one, which did not fit either
  const auto again = node.sent<Propose>();
  ASSERT_THAT(again, SizeIs(1));
  EXPECT_THAT(again[0].message.entries, SizeIs(3));
}

// Its newer answer overtook the one that misses something.
TEST(ZabBroadcast, WhatHasArrivedMeanwhileIsNotSentOnceMore) {
  TestNode node(n1);
  node.take_office({n2});
  for (const char* text : {"a", "b"}) node.propose(text);
  node.forget();
  node.acknowledge(n2, 2);
  node.receive(n2, Ack{node.epoch(), Index(1), true, true});
  EXPECT_THAT(node.sent<Propose>(), IsEmpty());
}

TEST(ZabLeader, WhoHeardOfALaterEpochIsLetInByAnotherOne) {
  TestNode node(n1);
  node.take_office({n2});
  const Epoch before = node.epoch();
  node.receive(n3, FollowerInfo{before + 5, n3});
  EXPECT_EQ(node->state(), ServerState::leading);
  EXPECT_THAT(node.sent<Resign>(), testing::Not(IsEmpty()));
  node.receive(n2, FollowerInfo{before, n1});
  EXPECT_EQ(node.epoch(), before + 6);
}

TEST(ZabLeader, GoesWhenNoQuorumIsHeardAndSaysSo) {
  TestNode node(n1);
  node.take_office({n2});
  for (int i = 0; i < 6; ++i) {
    node.now += 30ms;
    node.fire(Zab::tick_timer);
  }
  EXPECT_EQ(node->state(), ServerState::looking);
  EXPECT_EQ(node.sent<Resign>().at(0).to, n2);
}

TEST(ZabReconfiguration, QuorumsOfBothConfigurationsConfirmIt) {
  TestNode node(n1);
  node.take_office({n2});
  node.ask(rl::Reconfigure{1, test::membership_of({1, 4, 5}).members, {}});
  node.sync();
  node.receive(n4, FollowerInfo{});
  node.promise(n4, {}, {});
  node.acknowledge(n4, 1);
  EXPECT_EQ(node->commit(), Index()) << "of the old ones only the leader has it";
  node.acknowledge(n2, 1);
  EXPECT_EQ(node->commit(), Index(1));
  EXPECT_FALSE(node->membership().joint()) << "the old one is over with an entry of its own";
  node.sync();
  node.acknowledge(n2, 2);
  EXPECT_EQ(node->commit(), Index(1));
  node.acknowledge(n4, 2);
  EXPECT_EQ(node->commit(), Index(2));
}

TEST(ZabReads, AReadWaitsForAPingThatWasSentBehindIt) {
  TestNode node(n1);
  node.take_office({n2});
  node.ask(rl::ReadBarrier{7, rl::ReadMode::quorum});
  const auto ping = node.sent<Ping>();
  ASSERT_THAT(ping, testing::Not(IsEmpty()));
  node.receive(n2, Ping{node.epoch(), ping.back().message.round - 1, {}, false, true});
  EXPECT_THAT(node.told<rl::ReadReady>(), IsEmpty());
  node.receive(n2, Ping{node.epoch(), ping.back().message.round, {}, false, true});
  EXPECT_THAT(node.told<rl::ReadReady>(), SizeIs(1));
}

TEST(ZabReads, ALeaseCountsFromTheSendingAndEndsByTheDriftSooner) {
  TestNode node(n1);
  node.take_office({n2});
  node.now += 30ms;
  node.fire(Zab::tick_timer);
  const auto round = node.sent<Ping>().back().message.round;
  const Instant sent = node.now;
  node.now += 20ms;
  node.receive(n2, Ping{node.epoch(), round, {}, false, true});
  EXPECT_TRUE(node->lease_valid(sent + 148ms));
  EXPECT_FALSE(node->lease_valid(sent + 149ms));
}

TEST(ZabTransfer, IsHandedOverWhenAllIsCommittedAndTheOtherHasIt) {
  TestNode node(n1);
  node.take_office({n2, n3});
  node.propose("a");
  node.ask(rl::TransferLeadership{9, n2});
  node.propose("b");
  EXPECT_EQ(node.told<rl::Refused>().at(0).reason, rl::Refusal::busy);
  node.acknowledge(n3, 1);
  node.sync();
  EXPECT_EQ(node->leader(), n1);
  node.acknowledge(n2, 1);
  EXPECT_TRUE(node->leader().none());
  for (const auto& told : node.sent<Resign>()) {
    EXPECT_EQ(told.message.successor, n2);
    EXPECT_EQ(told.message.lead, told.to == n2);
  }
}

TEST(ZabTransfer, WhoIsBeingRemovedIsNotToLead) {
  TestNode node(n1);
  node.take_office({n2, n3});
  node.ask(rl::Reconfigure{1, test::membership_of({1, 3}).members, {}});
  ASSERT_TRUE(node->membership().joint());
  node.ask(rl::TransferLeadership{9, n2});
  ASSERT_THAT(node.told<rl::Refused>(), SizeIs(1));
  EXPECT_EQ(node.told<rl::Refused>()[0].reason, rl::Refusal::invalid);
}

}  // namespace
}  // namespace quorate::zab
