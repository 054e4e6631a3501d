// The rules of votes and certificates, each by a replica alone.
#include "replog/hotstuff/test_replica.h"

namespace quorate::hotstuff {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

const hotstuff::Request a = command(n1, 1, "a");
const hotstuff::Request b = command(n2, 1, "b");

const Block first = block_on(beginning, Epoch(1), {a});
const Block second = block_on(certificate(first), Epoch(2));
const Block third = block_on(certificate(second), Epoch(3));
const Block fourth = block_on(certificate(third), Epoch(4));

TEST(HotStuffVoting, VotesOnceInAViewAlsoBehindARestart) {
  TestReplica replica(n4);
  replica.propose(first);
  replica.propose(block_on(beginning, Epoch(1), {b}));
  EXPECT_THAT(replica.votes(), ElementsAre(name(first)));
  TestReplica again(n4, replica.disk);
  again.propose(block_on(beginning, Epoch(1), {b}));
  EXPECT_THAT(again.votes(), IsEmpty());
  again.propose(first);
  EXPECT_THAT(again.votes(), ElementsAre(name(first))) << "the same vote may be told again";
}

TEST(HotStuffVoting, TheVoteIsDurableBeforeItIsTold) {
  TestReplica replica(n4);
  replica.receive(n1, Proposal{codec::encode(first), {}});
  ASSERT_THAT(replica.sent<Vote>(), SizeIs(1));
  ASSERT_THAT(replica.unsynced, SizeIs(1));
  EXPECT_EQ(replica.sent<Vote>()[0].after, replica.unsynced[0].ticket);
}

TEST(HotStuffVoting, TheVoteGoesToTheNextLeader) {
  TestReplica replica(n4);
  for (const Block& block : {first, second, third, fourth}) replica.propose(block);
  std::vector<NodeId> to;
  for (const auto& each : replica.sent<Vote>()) to.push_back(each.to);
  EXPECT_THAT(to, ElementsAre(n1, n1, n1, n2));
}

// A quorum may be locked on what this one proposes to leave.
TEST(HotStuffVoting, ALockIsGivenUpForALaterCertificateOnly) {
  TestReplica replica(n4);
  for (const Block& block : {first, second, third}) replica.propose(block);
  EXPECT_EQ(replica->locked().view, Epoch(1));
  replica.forget();
  replica.propose(block_on(beginning, Epoch(5)), passage(Epoch(5)));
  EXPECT_THAT(replica.votes(), IsEmpty());
  TestReplica other(n4, replica.disk);
  other.receive(n2, News{{}, beginning, passage(Epoch(5))});
  other.propose(block_on(certificate(first), Epoch(5)), passage(Epoch(5)));
  EXPECT_THAT(other.votes(), SizeIs(1)) << "it extends the locked block";
}

TEST(HotStuffVoting, TheLockSurvivesARestart) {
  TestReplica before(n4);
  for (const Block& block : {first, second, third}) before.propose(block);
  TestReplica replica(n4, before.disk);
  EXPECT_EQ(replica->locked().view, Epoch(1));
  EXPECT_EQ(replica->highest().view, Epoch(2));
  replica.propose(block_on(beginning, Epoch(5)), passage(Epoch(5)));
  EXPECT_THAT(replica.votes(), IsEmpty());
}

TEST(HotStuffVoting, ACertificateTakesAQuorumOfDistinctSignersOfThisViewAndThisLog) {
  const Notary notary = notary_of(n4);
  const Digest block = name(first);
  EXPECT_TRUE(notary.proves(certificate(Epoch(1), block)));
  EXPECT_FALSE(notary.proves(certificate(Epoch(1), block, {n1, n2}))) << "too few";
  EXPECT_FALSE(notary.proves(certificate(Epoch(1), block, {n1, n2, n2}))) << "one twice";
  Certificate replayed = certificate(Epoch(1), block);
  replayed.view = Epoch(2);
  EXPECT_FALSE(notary.proves(replayed)) << "of another view";
  EXPECT_FALSE(notary_of(n4, "another").proves(certificate(Epoch(1), block))) << "of another keyspace";
  EXPECT_FALSE(notary_of(n4, "test", Index(7)).proves(certificate(Epoch(1), block)))
      << "of another generation";
  EXPECT_FALSE(notary.proves(Certificate{Epoch(3), {}, {}})) << "the log does not begin there";
}

TEST(HotStuffVoting, WhatNoQuorumVotedForIsNoParent) {
  TestReplica replica(n4);
  replica.propose(first);
  replica.forget();
  replica.propose(block_on(certificate(first, {n1, n1, n1}), Epoch(2)));
  EXPECT_THAT(replica.votes(), IsEmpty());
  EXPECT_EQ(replica->view(), Epoch(1));
}

TEST(HotStuffVoting, ALeaderInventsNoCommand) {
  TestReplica replica(n4);
  hotstuff::Request invented = a;
  invented.payload = Bytes::literal("invented");
  replica.propose(block_on(beginning, Epoch(1), {invented}));
  EXPECT_THAT(replica.votes(), IsEmpty());
}

TEST(HotStuffVoting, OnlyTheLeaderOfAViewProposesInIt) {
  TestReplica replica(n4);
  replica.receive(n2, Proposal{codec::encode(first), {}});
  replica.sync();
  EXPECT_THAT(replica.votes(), IsEmpty());
}

TEST(HotStuffChain, ThreeCertifiedBlocksOfViewsInARowCommitTheFirst) {
  TestReplica replica(n4);
  for (const Block& block : {first, second, third}) replica.propose(block);
  EXPECT_THAT(replica.executed(), IsEmpty()) << "two have certificates";
  replica.propose(fourth);
  EXPECT_THAT(replica.executed(), ElementsAre("a"));
}

TEST(HotStuffChain, AGapBetweenTheViewsCommitsNothing) {
  TestReplica replica(n4);
  const Block later = block_on(certificate(second), Epoch(5));
  const Block last = block_on(certificate(later), Epoch(6));
  for (const Block& block : {first, second}) replica.propose(block);
  replica.propose(later, passage(Epoch(5)));
  replica.propose(last);
  EXPECT_THAT(replica.executed(), IsEmpty()) << "1, 2, 5";
  const Block more = block_on(certificate(last), Epoch(7));
  replica.propose(more);
  replica.propose(block_on(certificate(more), Epoch(8)));
  EXPECT_THAT(replica.executed(), ElementsAre("a", "", "")) << "5, 6, 7, and what is below them";
}

TEST(HotStuffChain, ARequestIsExecutedOnce) {
  TestReplica replica(n4);
  const Block twice = block_on(beginning, Epoch(1), {a, a, b});
  const Block next = block_on(certificate(twice), Epoch(2));
  const Block then = block_on(certificate(next), Epoch(3));
  for (const Block& block : {twice, next, then, block_on(certificate(then), Epoch(4))})
    replica.propose(block);
  EXPECT_THAT(replica.executed(), ElementsAre("a", "", "b"));
}

// The next leader makes the certificate, and goes on until the others can execute.
TEST(HotStuffVoting, ALeaderProposesOnTopOfAQuorumsVotes) {
  TestReplica replica(n1);
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.sync();
  const auto proposals = replica.sent<Proposal>();
  ASSERT_THAT(proposals, SizeIs(3));
  const Digest block = digest_of(proposals[0].message.block);
  replica.forget();
  const auto vote = [&](NodeId node, NodeId by) {
    replica.receive(node, Vote{Epoch(1), block, notary_of(by).vote(Epoch(1), block)});
    replica.sync();
  };
  vote(n2, n2);
  vote(n2, n2);
  vote(n3, n4);
  EXPECT_THAT(replica.sent<Proposal>(), IsEmpty()) << "its own, another, and a forged one";
  vote(n4, n4);
  ASSERT_THAT(replica.sent<Proposal>(), SizeIs(3));
  const auto next = codec::decode<Block>(replica.sent<Proposal>()[0].message.block);
  EXPECT_EQ(next->justify.block, block);
  EXPECT_THAT(next->requests, IsEmpty());
}

TEST(HotStuffChain, ACommitCanBeProvenAfterAForkAndARestart) {
  TestReplica before(n4);
  before.receive(
      n1, News{{codec::encode(first), codec::encode(second), codec::encode(third)}, certificate(third), {}});
  const Block fork = block_on(certificate(second), Epoch(5));
  before.propose(fork, passage(Epoch(5)));
  before.propose(block_on(certificate(fork), Epoch(6)));
  TestReplica helper(n4, before.disk);
  helper.receive(n3, Status{Epoch(1), {}, {}, beginning});
  TestReplica late(n3);
  late.receive(n4, helper.sent<News>().at(0).message);
  EXPECT_THAT(late.executed(), ElementsAre("a"));
}

TEST(HotStuffVoting, ALaterCertificateOfAnotherBranchOverridesTheLock) {
  TestReplica replica(n4);
  for (const Block& block : {first, second, third}) replica.propose(block);
  const Block other = block_on(beginning, Epoch(5), {b});
  replica.receive(n2, News{{codec::encode(other)}, certificate(other), {}});
  replica.forget();
  replica.propose(block_on(certificate(other), Epoch(6)));
  EXPECT_THAT(replica.votes(), SizeIs(1));
}

TEST(HotStuffChain, WhatIsMissedIsFetchedByItsDigest) {
  TestReplica replica(n4);
  replica.propose(third);
  ASSERT_THAT(replica.sent<Status>(), SizeIs(1));
  EXPECT_TRUE(replica.sent<Status>()[0].message.lacks);
  const Block forged = block_on(beginning, Epoch(1), {b});
  replica.receive(n1, News{{codec::encode(forged), codec::encode(second)}, certificate(second), {}});
  EXPECT_THAT(replica.votes(), IsEmpty());
  replica.receive(n3, News{{codec::encode(first), codec::encode(second)}, certificate(second), {}});
  EXPECT_THAT(replica.votes(), ElementsAre(name(third)));
}

}  // namespace
}  // namespace quorate::hotstuff
