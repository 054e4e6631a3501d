// The acceptor's rules: Paxos Made Simple §2.2 and §2.5, Paxos Made Moderately Complex §2.3.
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

std::vector<Entry> entries(const std::vector<Write>& writes) {
  std::vector<Entry> found;
  for (const auto& write : writes) {
    if (const auto* append = std::get_if<AppendEntries>(&write))
      found.insert(found.end(), append->entries.begin(), append->entries.end());
  }
  return found;
}

TEST(MultiPaxosAcceptor, PromisesWhatIsAboveItsPromiseAndTellsOthersOfIt) {
  TestNode node(n2);
  node.receive(n3, Prepare{ballot(5, n3), Index(1)});
  ASSERT_THAT(node.sent<Promise>(), SizeIs(1));
  node.receive(n1, Prepare{ballot(4, n1), Index(1)});
  node.receive(n1, Prepare{ballot(5, n1), Index(1)});  // a round is promised to one proposer alone
  EXPECT_THAT(node.sent<Promise>(), SizeIs(1));
  ASSERT_THAT(node.sent<Preempted>(), SizeIs(2));
  EXPECT_EQ(node.sent<Preempted>()[1].message.promised, ballot(5, n3));
}

TEST(MultiPaxosAcceptor, AnswersOnlyWhenTheDiskHasIt) {  // §2.5
  TestNode node(n2);
  node.sync();
  node.forget();
  node.receive(n1, Prepare{ballot(1, n1), Index(1)});
  ASSERT_THAT(node.unsynced, SizeIs(1));
  EXPECT_EQ(node.sent<Promise>().at(0).after, node.unsynced[0].ticket);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a")}, {}});
  ASSERT_THAT(node.unsynced, SizeIs(2));
  EXPECT_EQ(node.sent<Accepted>().at(0).after, node.unsynced[1].ticket);
}

TEST(MultiPaxosAcceptor, AcceptsUnlessItPromisedAHigherBallot) {  // P1a
  TestNode node(n2);
  node.receive(n1, Accept{ballot(3, n1), {value(3, 1, "a")}, {}});  // accepting is promising
  EXPECT_EQ(node->acceptor().promised(), ballot(3, n1));
  node.receive(n3, Accept{ballot(2, n3), {value(2, 1, "b")}, {}});
  EXPECT_THAT(node.sent<Accepted>(), SizeIs(1));
  EXPECT_EQ(node->acceptor().at(Index(1)).payload, "a");
  node.receive(n3, Accept{ballot(4, n3), {value(4, 1, "b")}, {}});
  EXPECT_EQ(node->acceptor().at(Index(1)).payload, "b");
}

TEST(MultiPaxosAcceptor, TellsAllItAcceptedFromTheSlotAskedOn) {  // Paxos Made Simple §3
  TestNode node(n2);
  node.receive(n1, Accept{ballot(3, n1), {value(2, 1, "a"), value(3, 2, "b"), value(3, 3, "c")}, {}});
  node.receive(n1, Accept{ballot(3, n1), {value(3, 5, "e")}, {}});
  node.now += 1s;
  node.receive(n3, Prepare{ballot(4, n3), Index(2)});
  const auto promise = node.sent<Promise>().at(0).message;
  EXPECT_THAT(promise.accepted,
              ElementsAre(Vote{value(3, 2, "b"), Epoch(3)}, Vote{value(3, 3, "c"), Epoch(3)},
                          Vote{value(3, 5, "e"), Epoch(3)}));
}

TEST(MultiPaxosAcceptor, TheOrdinaryWayIsOneAppend) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a")}, {}});
  node.forget();
  node.receive(n1, Accept{ballot(1, n1), {value(1, 2, "b"), value(1, 3, "c")}, {}});
  EXPECT_THAT(node.written(), ElementsAre(Write(AppendEntries{{value(1, 2, "b"), value(1, 3, "c")}})));
}

TEST(MultiPaxosAcceptor, AcceptsSlotsInAnyOrder) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a")}, {}});
  node.forget();
  node.receive(n1, Accept{ballot(1, n1), {value(1, 3, "c")}, {}});
  EXPECT_THAT(node.sent<Accepted>(), SizeIs(1));
  EXPECT_THAT(entries(node.written()), IsEmpty());  // a record, until the gap is filled
  node.forget();
  node.receive(n1, Accept{ballot(1, n1), {value(1, 2, "b")}, {}});
  EXPECT_THAT(entries(node.written()), ElementsAre(value(1, 2, "b"), value(1, 3, "c")));
  node.sync();
  EXPECT_THAT(node.disk.log, SizeIs(3));
  EXPECT_FALSE(node.disk.records.contains(ahead_key(Index(3))));
}

TEST(MultiPaxosAcceptor, AValueThatIsAcceptedAgainIsNotWrittenAgain) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a"), value(1, 2, "b")}, {}});
  node.forget();
  node.receive(n3, Accept{ballot(2, n3), {value(1, 1, "a"), value(1, 2, "b")}, {}});
  EXPECT_THAT(node.sent<Accepted>(), SizeIs(1));
  EXPECT_THAT(entries(node.written()), IsEmpty());
  node.sync();
  TestNode again(n2, {1, 2, 3}, {}, node.disk);  // and the ballot of its vote is remembered
  EXPECT_EQ(again->acceptor().vote(Index(2))->round, Epoch(2));
}

TEST(MultiPaxosAcceptor, AnotherValueTakesThePlaceOfOneSlotAndLeavesThoseBehindIt) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a"), value(1, 2, "b"), value(1, 3, "c")}, {}});
  node.receive(n3, Accept{ballot(2, n3), {value(2, 2, "x")}, {}});
  node.sync();
  EXPECT_THAT(node.disk.log, ElementsAre(value(1, 1, "a"), value(2, 2, "x"), value(1, 3, "c")));
}

TEST(MultiPaxosAcceptor, ARestartForgetsNothing) {  // §2.5
  TestNode node(n2);
  node.receive(n1, Accept{ballot(3, n1), {value(2, 1, "a"), value(3, 2, "b")}, {}});
  node.receive(n1, Accept{ballot(3, n1), {value(3, 4, "d"), value(3, 5, "e")}, {}});
  node.now += 1s;
  node.receive(n3, Prepare{ballot(7, n3), Index(1)});
  const auto before = node.sent<Promise>().at(0).message;
  node.sync();

  TestNode again(n2, {1, 2, 3}, {}, node.disk);
  again.receive(n1, Accept{ballot(6, n1), {value(6, 1, "x")}, {}});
  EXPECT_THAT(again.sent<Accepted>(), IsEmpty());
  again.now += 1s;  // any lease is over
  again.receive(n3, Prepare{ballot(7, n3), Index(1)});
  EXPECT_EQ(again.sent<Promise>().at(0).message.accepted, before.accepted);
}

// Of what it accepted up to there, some may have lost. In the log, behind a state, it would pass for decided.
TEST(MultiPaxosAcceptor, AStateTakesThePlaceOfWhatWasAcceptedUpToThere) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a"), value(1, 2, "b"), value(1, 3, "c")}, {}});
  node.sync();
  node.forget();
  const SnapshotMeta state{Index(2), Epoch(2), test::membership_of({1, 2, 3}), {}};
  node.ask(rl::SnapshotReceived{n3, Epoch(2), state});
  EXPECT_THAT(node.written(),
              ElementsAre(Write(TruncateFrom{Index(1)}), Write(SnapshotTaken{state}),
                          Write(AppendEntries{{value(1, 3, "c")}}), testing::_));  // and a note
}

// What is decided was the value of the leader's ballot: an older vote in that slot is another matter.
TEST(MultiPaxosAcceptor, ExecutesOnlyWhatItAcceptedInTheLeadersBallotOrLearnt) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a"), value(1, 2, "b")}, {}});
  node.sync();
  node.receive(n3, Heartbeat{ballot(2, n3), Index(2), 1, {}});
  EXPECT_THAT(node.told<rl::Committed>(), IsEmpty());
  const auto question = node.sent<Learn>().at(0).message;
  EXPECT_THAT(question.have, ElementsAre(multi_paxos::Run{Epoch(1), Index(2)}));
  node.receive(n3, Learned{Index(1), {{Epoch(1), Index(1)}}, {value(2, 2, "x")}, Index(2), Epoch(2), {}});
  node.sync();
  ASSERT_THAT(node.told<rl::Committed>(), SizeIs(testing::Ge(1)));
  EXPECT_EQ(node->acceptor().at(Index(2)).payload, "x");
  EXPECT_EQ(node->acceptor().decided(), Index(2));
}

// The first members stand in no slot: who joined could not tell from the log which of them left.
TEST(MultiPaxosAcceptor, WhoBeginsWithTheFirstSlotHearsWhoTookPartThere) {
  TestNode node(n2);
  const Entry joins{Epoch(1), Index(1), EntryKind::membership, codec::encode(test::membership_of({2, 3, 4}))};
  node.receive(n1, Accept{ballot(1, n1), {joins}, {}});
  node.sync();
  node.receive(n1, Heartbeat{ballot(1, n1), Index(1), 1, {}});
  node.receive(n4, Learn{Index(1), {}});
  ASSERT_THAT(node.sent<Learned>(), SizeIs(1));

  TestNode joiner(n4, {});
  joiner.receive(n2, node.sent<Learned>()[0].message);
  joiner.sync();
  const auto told = joiner.told<rl::MembershipChanged>();
  ASSERT_GE(told.size(), 2U);
  EXPECT_EQ(told[1].membership, test::membership_of({1, 2, 3}));
  EXPECT_EQ(told[1].index, Index());
  EXPECT_EQ(joiner->membership(), test::membership_of({2, 3, 4}));

  TestNode again(n4, {}, {}, joiner.disk);  // a restart does not forget them
  again.receive(n5, Learn{Index(1), {}});
  ASSERT_THAT(again.sent<Learned>(), SizeIs(1));
  EXPECT_EQ(again.sent<Learned>()[0].message.initial, test::membership_of({1, 2, 3}));
}

// Paxos Made Live §5.2: the leader's lease.
TEST(MultiPaxosAcceptor, RefusesOthersWhileALeaderMayHoldALease) {
  TestNode node(n2);
  node.receive(n1, Heartbeat{ballot(1, n1), {}, 1, {}});
  node.now += 149ms;
  node.receive(n3, Prepare{ballot(2, n3), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), IsEmpty());
  node.receive(n1, Prepare{ballot(3, n1), Index(1)});  // the holder itself may
  EXPECT_THAT(node.sent<Promise>(), SizeIs(1));
  node.sync();

  TestNode again(n2, {1, 2, 3}, {}, node.disk);  // it does not know any more when it answered
  again.now += 149ms;
  again.receive(n3, Prepare{ballot(4, n3), Index(1)});
  EXPECT_THAT(again.sent<Promise>(), IsEmpty());
  again.now += 2ms;
  again.receive(n3, Prepare{ballot(4, n3), Index(1)});
  EXPECT_THAT(again.sent<Promise>(), SizeIs(1));
}

// A state that is taken over says nothing of what was accepted in front of it, and not chosen.
TEST(MultiPaxosAcceptor, WhatAStateReplacedDoesNotComeBackAsDecided) {
  TestNode node(n1);
  node.receive(
      n2,
      Accept{ballot(1, n2), {value(1, 1, "a"), value(1, 2, "b"), value(1, 3, "c"), value(1, 4, "d")}, {}});
  node.sync();
  node.ask(rl::SnapshotReceived{n3, Epoch(5), {Index(3), Epoch(5), test::membership_of({1, 2, 3}), {}}});
  node.sync();

  TestNode again(n1, {1, 2, 3}, {}, node.disk);
  EXPECT_EQ(again->acceptor().decided(), Index(3));
  EXPECT_EQ(again->acceptor().vote(Index(4))->value, value(1, 4, "d"));
  again.receive(n3, Learn{Index(2), {}});
  EXPECT_THAT(again.sent<Learned>(), IsEmpty());
  EXPECT_THAT(again.told<rl::SendSnapshot>(), SizeIs(1));
}

// The members of a state stand after a restart: so must the round behind which they may be led.
TEST(MultiPaxosAcceptor, TheRoundToldWithWhatIsDecidedStandsBesideAState) {
  const SnapshotMeta state{Index(1), Epoch(1), test::membership_of({1, 2, 3}), {}};
  TestNode brought(n2);
  brought.ask(rl::SnapshotReceived{n3, Epoch(9), state});
  brought.sync();
  EXPECT_EQ(TestNode(n2, {1, 2, 3}, {}, brought.disk)->acceptor().highest_round(), Epoch(9));

  TestNode own(n2);
  own.receive(n1, Accept{ballot(1, n1), {value(1, 1, "a")}, {}});
  own.sync();
  own.receive(n3, Learned{Index(1), {{Epoch(1), Index(1)}}, {}, Index(1), Epoch(9), {}});
  own.ask(rl::SnapshotAvailable{state});
  own.sync();
  ASSERT_TRUE(own.disk.snapshot);
  EXPECT_EQ(TestNode(n2, {1, 2, 3}, {}, own.disk)->acceptor().highest_round(), Epoch(9));
}

// A node that joins in a later generation gets its state before its protocol is made.
TEST(MultiPaxosAcceptor, ANodeThatBeginsWithAStateLeadsNoRoundOfThatState) {
  const SnapshotMeta state{Index(9), Epoch(4), test::membership_of({2}), {}};
  TestNode sole(n2, {2}, {}, {{}, state, {}});
  EXPECT_EQ(sole->acceptor().promised(), ballot(5, n2));
}

// Entry 9 was made in round 4. Round 7 may have decided it, and left votes behind it.
TEST(MultiPaxosAcceptor, ANodeThatBeginsWithAStateLeadsNoRoundThatItsSenderKnew) {
  const SnapshotMeta state{Index(9), Epoch(4), test::membership_of({2}), {}};
  const rl::Settings settings{.self = n2, .initial = state.membership, .known_epoch = Epoch(7)};
  test::LoneNode<MultiPaxos> sole({{}, state, {}}, settings, Options{});
  EXPECT_EQ(sole->acceptor().promised(), ballot(8, n2));
  EXPECT_EQ(make_multi_paxos(settings, {{}, state, {}})->known_epoch(), Epoch(7)) << "for the next newcomer";
}

// It would be stored, and halt the node at every start.
TEST(MultiPaxosAcceptor, AnAbsurdRoundThatComesWithAStateIsIgnored) {
  const SnapshotMeta state{Index(9), Epoch(4), test::membership_of({1, 2, 3}), {}};
  for (const Epoch absurd : {Epoch(UINT64_MAX), Epoch(std::uint64_t{1} << 40U)}) {
    EXPECT_EQ(
        make_multi_paxos({.self = n2, .initial = {}, .known_epoch = absurd}, {{}, state, {}})->known_epoch(),
        Epoch(4));
    TestNode brought(n2);
    brought.ask(rl::SnapshotReceived{n3, absurd, state});
    brought.sync();
    EXPECT_THAT(brought.told<rl::Restore>(), SizeIs(1));
    EXPECT_EQ(TestNode(n2, {1, 2, 3}, {}, brought.disk)->acceptor().highest_round(), Epoch(4));
  }
}

TEST(MultiPaxosAcceptor, AnOldProposersLateValueIsNoContradictionToWhatALaterBallotDecided) {
  TestNode node(n5, {1, 2, 3, 4, 5});
  node.receive(n2, Heartbeat{ballot(7, n2), {}, 1, {}});
  node.receive(n3, Learned{Index(1), {}, {value(3, 1, "v")}, Index(1), Epoch(9), {}});
  node.receive(n2, Accept{ballot(7, n2), {value(7, 1, "x")}, {}});
  EXPECT_THAT(node.told<rl::Halt>(), IsEmpty());
  EXPECT_THAT(node.sent<Accepted>(), IsEmpty());
  EXPECT_EQ(node->acceptor().at(Index(1)).payload, "v");
  node.receive(n3, Accept{ballot(9, n3), {value(9, 1, "x")}, {}});  // and this one is
  EXPECT_THAT(node.told<rl::Halt>(), SizeIs(1));
}

TEST(MultiPaxosAcceptor, OneThatLearnsItsRemovalTellsItsHostOfTheNewMembers) {
  const Change change{
      test::membership_of({4, 5}).members, {}, {}, test::membership_of({1, 2, 3}).members, {}};
  const Entry removal{Epoch(1), Index(1), EntryKind::membership, codec::encode(change)};
  const Learned learned{Index(1), {}, {removal}, Index(1), Epoch(1), {}};
  TestNode node(n3);
  node.receive(n1, learned);
  node.sync();
  TestNode again(n3, {1, 2, 3}, {}, node.disk);
  again.receive(n1, learned);
  for (const TestNode* each : {&node, &again}) {
    const auto told = each->told<rl::MembershipChanged>().back();
    EXPECT_THAT(told.membership.voters(), ElementsAre(n4, n5));
    EXPECT_FALSE(told.committed);
  }
}

}  // namespace
}  // namespace quorate::multi_paxos
