// The proposer's rules: Paxos Made Simple §2.2, §2.4 and §3, Paxos Made Moderately Complex §2.4, Flexible
// Paxos.
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;
using testing::SizeIs;

// Node 1 of `voters`, in phase 1.
TestNode preparing(const std::vector<std::uint64_t>& voters = {1, 2, 3}, Options options = {}) {
  TestNode node(n1, voters, options);
  node.sync();
  node.campaign();
  const auto polls = node.sent<Poll>();
  for (const auto& poll : polls) node.receive(poll.to, PollReply{poll.message.ballot, true, {}, {}, {}});
  return node;
}
Promise promise(TestNode& node, std::vector<Vote> votes = {}) {
  return {node->acceptor().promised(), Index(1), std::move(votes), {}, {}};
}
TestNode leading() {
  TestNode node = preparing();
  node.sync();
  node.receive(n2, promise(node));
  EXPECT_EQ(node->leader(), n1);
  node.forget();
  return node;
}
void accepted(TestNode& node, NodeId by, std::uint64_t first, std::uint64_t last) {
  node.receive(by, Accepted{node->acceptor().promised(), Index(first), Index(last)});
}
std::vector<std::string> payloads(const std::vector<Entry>& values) {
  std::vector<std::string> found;
  for (const auto& each : values)
    found.push_back(each.kind == EntryKind::noop ? "(no-op)" : each.payload.str());
  return found;
}

TEST(MultiPaxosProposer, BeginsABallotOnlyWhenItsOwnPromiseIsDurable) {  // Paxos Made Simple §2.5
  TestNode node = preparing();
  ASSERT_THAT(node.sent<Prepare>(), SizeIs(2));
  ASSERT_THAT(node.unsynced, SizeIs(1));
  EXPECT_EQ(node.sent<Prepare>()[0].after, node.unsynced[0].ticket);
  node.receive(n2, promise(node));
  EXPECT_TRUE(node->leader().none());  // its own promise does not count yet
  node.sync();
  EXPECT_EQ(node->leader(), n1);
}

TEST(MultiPaxosProposer, ARestartBeginsAHigherBallot) {  // §2.5
  TestNode node = preparing();
  const Ballot before = node->acceptor().promised();
  node.sync();
  TestNode again(n1, {1, 2, 3}, {}, node.disk);
  again.campaign();
  EXPECT_GT(again.sent<Poll>().at(0).message.ballot, before);
}

// §2.2, P2c: the value of the highest ballot, not the most frequent one, nor its own.
TEST(MultiPaxosProposer, ProposesAgainTheValueOfTheHighestBallotInEachSlot) {
  TestNode node(n1, {1, 2, 3, 4, 5});
  node.receive(n2, Accept{ballot(1, n2), {value(1, 1, "old"), value(1, 2, "kept")}, {}});
  node.sync();
  node.campaign();
  for (const NodeId id : {n2, n3})
    node.receive(id, PollReply{node.sent<Poll>().at(0).message.ballot, true, {}, {}, {}});
  node.sync();
  node.receive(n4, promise(node, {{value(1, 1, "old"), Epoch(1)}}));
  node.receive(n5, promise(node, {{value(2, 1, "new"), Epoch(2)}}));
  ASSERT_THAT(node.sent<Accept>(), SizeIs(testing::Ge(4)));
  EXPECT_THAT(payloads(node.sent<Accept>()[0].message.values), ElementsAre("new", "kept"));
  EXPECT_EQ(node.sent<Accept>()[0].message.values[0].epoch, Epoch(2));  // the value is the same as before
}

TEST(MultiPaxosProposer, FillsGapsWithNoOpsBeforeAnythingNew) {  // §3
  TestNode node = preparing();
  node.sync();
  node.propose("too early");
  EXPECT_EQ(node.told<rl::Refused>().at(0).reason, rl::Refusal::no_leader);
  node.receive(n2, promise(node, {{value(1, 3, "c"), Epoch(1)}, {value(1, 5, "e"), Epoch(1)}}));
  node.propose("new");
  std::vector<std::string> proposed;
  for (const auto& accept : node.sent<Accept>()) {
    if (accept.to != n2) continue;
    for (auto& each : payloads(accept.message.values)) proposed.push_back(std::move(each));
  }
  EXPECT_THAT(proposed, ElementsAre("(no-op)", "(no-op)", "c", "(no-op)", "e", "new"));
}

TEST(MultiPaxosProposer, AReportInPartsCountsWhenItIsWhole) {
  TestNode node = preparing();
  node.sync();
  Promise first = promise(node, {{value(1, 1, "a"), Epoch(1)}});
  first.upto = Index(1);
  node.receive(n2, first);
  EXPECT_TRUE(node->leader().none());
  EXPECT_EQ(node.sent<Prepare>().back().message.from, Index(2));
  node.receive(n2, promise(node, {{value(1, 2, "b"), Epoch(1)}}));
  EXPECT_THAT(payloads(node.sent<Accept>().at(0).message.values), ElementsAre("a", "b"));
}

// Else reports would begin anew at each tick, and who told all would begin a ballot of its own meanwhile.
TEST(MultiPaxosProposer, WhileReportsComeInPartsAllHearOfItAndNoneBeginsAnew) {
  TestNode node = preparing({1, 2, 3, 4, 5});
  node.sync();
  node.receive(n2, promise(node, {{value(1, 1, "a"), Epoch(1)}}));
  Promise part = promise(node, {{value(1, 1, "a"), Epoch(1)}, {value(1, 2, "b"), Epoch(1)}});
  part.upto = Index(2);
  node.receive(n3, part);
  node.forget();
  node.receive(n3, part);  // once more
  EXPECT_THAT(node.sent<Prepare>(), IsEmpty());
  node.fire(MultiPaxos::tick_timer);
  std::map<NodeId, Index> asked;
  for (const auto& prepare : node.sent<Prepare>()) asked[prepare.to] = prepare.message.from;
  EXPECT_THAT(asked,
              ElementsAre(Pair(n2, Index(2)), Pair(n3, Index(3)), Pair(n4, Index(1)), Pair(n5, Index(1))));
}

// An acceptor may learn what was decided between two parts, and forget in a crash that it did.
TEST(MultiPaxosProposer, WhatWasPassedOverInAReportIsAskedForAgain) {
  TestNode node = preparing();
  node.sync();
  Promise part = promise(node, {{value(1, 1, "a"), Epoch(1)}});
  part.upto = Index(1);
  node.receive(n2, part);
  Promise rest = promise(node, {{value(1, 2, "b"), Epoch(1)}, {value(1, 3, "c"), Epoch(1)}});
  rest.from = Index(2);
  rest.decided = Index(3);
  node.receive(n2, rest);
  node.forget();
  Promise nothing = promise(node);  // behind all that: its crash came in between
  nothing.from = Index(4);
  node.receive(n2, nothing);
  EXPECT_TRUE(node->leader().none());
  node.fire(MultiPaxos::tick_timer);
  ASSERT_THAT(node.sent<Prepare>(), SizeIs(2));
  EXPECT_EQ(node.sent<Prepare>()[0].message.from, Index(1));
}

TEST(MultiPaxosProposer, OnePhaseOneServesAllSlots) {  // §3
  TestNode node = leading();
  for (int i = 0; i < 10; ++i) node.propose("v");
  EXPECT_THAT(node.sent<Prepare>(), IsEmpty());
  EXPECT_THAT(node.sent<Accept>(), SizeIs(20));  // and none waits for the one before
}

TEST(MultiPaxosProposer, ChosenIsWhatAQuorumAcceptedTheOwnVoteCountingWhenDurable) {
  TestNode node = leading();
  node.propose("a");
  accepted(node, n2, 1, 1);
  EXPECT_EQ(node->acceptor().decided(), Index());
  node.sync();
  EXPECT_EQ(node->acceptor().decided(), Index(1));
  EXPECT_THAT(node.told<rl::Committed>(), SizeIs(1));
}

TEST(MultiPaxosProposer, EachSlotMayHaveAQuorumOfItsOwn) {
  TestNode node = leading();
  for (const char* text : {"a", "b", "c"}) node.propose(text);
  accepted(node, n2, 2, 3);
  node.sync();
  EXPECT_EQ(node->acceptor().decided(), Index());  // in order: the first is open
  accepted(node, n3, 1, 1);
  EXPECT_EQ(node->acceptor().decided(), Index(3));
}

TEST(MultiPaxosProposer, VotesOfAnotherBallotDoNotCount) {
  TestNode node = leading();
  node.propose("a");
  node.sync();
  node.receive(n2, Accepted{ballot(node->acceptor().promised().round.value - 1, n1), Index(1), Index(1)});
  EXPECT_EQ(node->acceptor().decided(), Index());
}

TEST(MultiPaxosProposer, WhoIsPreemptedGivesWayAndWaits) {  // Made Moderately Complex §2.4, §3
  TestNode node = leading();
  node.propose("a");
  node.receive(n3, Preempted{ballot(9, n3)});
  EXPECT_EQ(node->phase(), Phase::follower);
  EXPECT_EQ(node.told<rl::Refused>().at(0).reason, rl::Refusal::lost_leadership);
  node.forget();
  node.now += 300ms;
  node.fire(MultiPaxos::election_timer);
  node.now += 300ms;
  node.fire(MultiPaxos::election_timer);
  EXPECT_GT(node.sent<Poll>().at(0).message.ballot.round, Epoch(9));
}

TEST(MultiPaxosProposer, FailedAttemptsMakeTheWaitLonger) {  // Made Moderately Complex §3
  TestNode node(n1);
  node.sync();
  node.campaign();
  node.forget();
  for (int ms = 0; ms < 3000; ++ms) {
    node.now += 1ms;
    node.fire(MultiPaxos::election_timer);
  }
  // Without back-off an attempt takes 30 ms at most. Each asks two nodes.
  EXPECT_THAT(node.sent<Poll>().size() / 2, testing::AllOf(testing::Gt(15U), testing::Lt(50U)));
}

TEST(MultiPaxosProposer, QuorumsOfBothPhasesMeet) {  // Flexible Paxos
  for (std::size_t voters = 1; voters <= 9; ++voters) {
    for (std::size_t accept = 0; accept <= voters; ++accept) {
      const Quorums quorums = Quorums::of(voters, accept);
      EXPECT_GT(quorums.phase1 + quorums.phase2, voters);
      EXPECT_GT(2 * quorums.phase1, voters);
      EXPECT_LE(quorums.phase1, voters);
      EXPECT_GE(quorums.phase2, 1U);
    }
  }
}

TEST(MultiPaxosProposer, WithASmallPhaseTwoItNeedsMorePromises) {
  TestNode node = preparing({1, 2, 3, 4, 5}, {.accept_quorum = 2});
  node.sync();
  node.receive(n2, promise(node));
  node.receive(n3, promise(node));
  EXPECT_TRUE(node->leader().none());
  node.receive(n4, promise(node));
  EXPECT_EQ(node->leader(), n1);
  node.propose("a");
  node.sync();
  accepted(node, n2, 1, 1);
  EXPECT_EQ(node->acceptor().decided(), Index(1));
}

// Members that a later ballot decided are led in ballots above it only: else a vote of those before them,
// behind the change, could count more than what the new ones chose.
TEST(MultiPaxosProposer, BeginsNoBallotBelowOneThatDecidedWhatItLearntSinceItAsked) {
  TestNode node(n1);
  node.sync();
  node.campaign();
  const Ballot asked = node.sent<Poll>().at(0).message.ballot;
  node.receive(n3, Learned{Index(1), {}, {value(5, 1, "a")}, Index(1), Epoch(6), {}});
  node.forget();
  node.receive(n2, PollReply{asked, true, {}, {}, {}});
  EXPECT_THAT(node.sent<Prepare>(), IsEmpty());
  EXPECT_GT(node.sent<Poll>().at(0).message.ballot.round, Epoch(6));
}

TEST(MultiPaxosProposer, GivesUpABallotBelowOneThatDecidedWhatAPromiseTells) {
  TestNode node = preparing();
  node.sync();
  Promise told = promise(node, {{value(5, 1, "a"), Epoch(5)}});
  told.decided = Index(1);
  told.round = Epoch(6);
  node.receive(n2, told);
  EXPECT_EQ(node->phase(), Phase::follower);
  EXPECT_THAT(node.sent<Learn>(), SizeIs(1));
  node.forget();
  node.campaign();
  EXPECT_GT(node.sent<Poll>().at(0).message.ballot.round, Epoch(6));
}

// Reconfiguring a State Machine §2.2: what a configuration proposed behind its last command does not count.
TEST(MultiPaxosProposer, AChangeThatWasLostDoesNotUndoTheOneInFrontOfIt) {
  const auto change = [](std::uint64_t slot, const std::vector<std::uint64_t>& to) {
    TestNode leader = leading();
    leader.ask(rl::Reconfigure{1, test::membership_of(to).members});
    Entry value = leader.sent<Accept>().at(0).message.values.at(0);
    value.index = Index(slot);
    return value;
  };
  TestNode node = preparing();
  node.sync();
  node.receive(n2, promise(node, {{change(1, {1, 2, 4}), Epoch(1)}, {change(2, {1, 3, 5}), Epoch(1)}}));
  for (const std::uint64_t slot : {1, 2}) {
    node.sync();
    accepted(node, n2, slot, slot);
  }
  EXPECT_EQ(node->acceptor().decided(), Index(2));
  EXPECT_THAT(node->membership().voters(), ElementsAre(n1, n2, n4));
  node.sync();
  node.receive(n2, HeartbeatReply{node->acceptor().promised(), 0, {}, Index(2)});  // node 3 may go
  const auto executed = node.told<rl::Committed>();
  ASSERT_THAT(executed, testing::Not(IsEmpty()));
  EXPECT_EQ(executed.back().entries.back(), (Entry{Epoch(1), Index(2), EntryKind::noop, {}}));
  node.propose("a");  // and the members in force go on
  EXPECT_EQ(node.sent<Accept>().back().message.values.back().index, Index(3));
}

void answers(TestNode& node, NodeId who, std::uint64_t round) {
  node.receive(who, HeartbeatReply{node->acceptor().promised(), round, {}, {}});
}

TEST(MultiPaxosProposer, PhaseOneIsForAllThatIsNotDecided) {  // §3
  TestNode node(n1);
  node.receive(n2, Accept{ballot(1, n2), {value(1, 1, "a"), value(1, 2, "b")}, {}});
  node.sync();
  node.campaign();
  node.receive(n3, PollReply{node.sent<Poll>().at(0).message.ballot, true, {}, {}, {}});
  ASSERT_THAT(node.sent<Prepare>(), SizeIs(2));
  EXPECT_EQ(node.sent<Prepare>()[0].message.from, Index(1));
}

// Reconfiguring a State Machine, §2.2.
TEST(MultiPaxosProposer, ALeaderThatLearnsItsRemovalTellsItsHostOfTheNewMembers) {
  TestNode earlier = leading();
  earlier.ask(rl::Reconfigure{1, test::membership_of({4, 5}).members});
  TestNode node = leading();
  Promise late = promise(node, {{earlier.sent<Accept>().at(0).message.values.at(0), Epoch(1)}});
  late.decided = Index(1);
  node.receive(n3, late);
  ASSERT_THAT(node->membership().voters(), ElementsAre(n4, n5));
  const auto told = node.told<rl::MembershipChanged>();
  ASSERT_THAT(told, SizeIs(1));
  EXPECT_THAT(told[0].membership.voters(), ElementsAre(n4, n5));
  EXPECT_THAT(told[0].membership.departing, SizeIs(3));
  EXPECT_FALSE(told[0].committed);
}

TEST(MultiPaxosProposer, NewMembersMustPromiseBeforeTheyAreAskedToAccept) {
  TestNode leader = leading();
  leader.ask(rl::Reconfigure{1, test::membership_of({1, 4, 5}).members});
  leader.sync();
  accepted(leader, n2, 1, 1);
  leader.forget();
  leader.propose("x");
  EXPECT_THAT(leader.sent<Accept>(), IsEmpty());
  Promise promised = promise(leader);
  promised.from = Index(2);
  leader.receive(n4, promised);
  ASSERT_THAT(leader.sent<Accept>(), testing::Not(IsEmpty()));
  EXPECT_THAT(payloads(leader.sent<Accept>()[0].message.values), ElementsAre("x"));
}

TEST(MultiPaxosProposer, AReadWaitsForAQuorumThatAnswersBehindIt) {
  TestNode node = leading();
  node.ask(rl::ReadBarrier{1, rl::ReadMode::quorum});
  answers(node, n2, 1);  // sent before the read came
  EXPECT_THAT(node.told<rl::ReadReady>(), IsEmpty());
  answers(node, n2, 2);
  EXPECT_THAT(node.told<rl::ReadReady>(), SizeIs(1));
}

TEST(MultiPaxosProposer, AReadSeesWhatEarlierBallotsMayHaveChosen) {
  TestNode node = preparing();
  node.sync();
  node.receive(n2, promise(node, {{value(1, 1, "a"), Epoch(1)}, {value(1, 2, "b"), Epoch(1)}}));
  node.ask(rl::ReadBarrier{1, rl::ReadMode::quorum});
  answers(node, n2, 2);
  ASSERT_THAT(node.told<rl::ReadReady>(), SizeIs(1));
  EXPECT_EQ(node.told<rl::ReadReady>()[0].index, Index(2));
}

// Paxos Made Live §5.2: it counts from when the leader sent, and is the shorter one by the drift of clocks.
TEST(MultiPaxosProposer, TheLeadersLeaseEndsBeforeTheAcceptorsOwn) {
  TestNode node = leading();
  const Instant sent = node.now;
  EXPECT_FALSE(node->lease_valid(node.now));
  node.now += 50ms;
  answers(node, n2, 1);
  EXPECT_TRUE(node->lease_valid(sent + 148ms));
  EXPECT_FALSE(node->lease_valid(sent + 149ms));  // of 150, with clocks that differ by a hundredth
}

TEST(MultiPaxosProposer, WhoAskedAnotherToLeadHasNoLeaseAnyMore) {
  TestNode node = leading();
  answers(node, n2, 1);
  EXPECT_TRUE(node->lease_valid(node.now));
  node.ask(rl::TransferLeadership{1, n2});
  EXPECT_FALSE(node->lease_valid(node.now));
  node.now += 160ms;  // it came to nothing, as far as is known here
  node.fire(MultiPaxos::tick_timer);
  EXPECT_EQ(node.told<rl::Refused>().at(0).reason, rl::Refusal::busy);
  answers(node, n2, 2);
  EXPECT_FALSE(node->lease_valid(node.now));
}

TEST(MultiPaxosProposer, ALeaderThatBecameItsOwnQuorumAnswersTheReadsThatWaited) {
  TestNode node = leading();
  node.ask(rl::Reconfigure{1, test::membership_of({1}).members});
  node.ask(rl::ReadBarrier{2, rl::ReadMode::quorum});
  node.sync();
  EXPECT_THAT(node.told<rl::ReadReady>(), IsEmpty());
  accepted(node, n2, 1, 1);
  node.sync();
  ASSERT_THAT(node.told<rl::ReadReady>(), SizeIs(1));
  EXPECT_EQ(node.told<rl::ReadReady>()[0].index, Index(1));
}

// Who took over a state does not know in which slot its members were decided.
TEST(MultiPaxosProposer, AChangeOfTheMembersInForceCountsWhereverTheyAreKnownFrom) {
  const auto members = [](const std::vector<std::uint64_t>& ids) { return test::membership_of(ids).members; };
  const Change change{members({1, 2, 4}), {}, {}, members({1, 2, 3}), Index(3)};
  EXPECT_FALSE(change.void_where(members({1, 2, 3}), Index(2)));
  EXPECT_FALSE(change.void_where(members({1, 2, 3}), Index(9)));
  EXPECT_FALSE(change.void_where({}, Index()));  // it joined, and knows of no members
  EXPECT_TRUE(change.void_where(members({1, 2, 5}), Index(9)));
}

}  // namespace
}  // namespace quorate::multi_paxos
