// Changes of leader.
#include "replog/hotstuff/test_replica.h"

namespace quorate::hotstuff {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

const hotstuff::Request wanted = command(n1, 1, "a");
const Block founding = block_on(beginning, Epoch(1), {wanted});

std::vector<std::pair<NodeId, Epoch>> wishes(TestReplica& replica) {
  std::vector<std::pair<NodeId, Epoch>> all;
  for (const auto& each : replica.sent<NewView>()) all.emplace_back(each.to, each.message.view);
  return all;
}

TEST(HotStuffPacemaker, WhoWaitsInVainTellsTheNextLeaderAndThenTheOneBehindIt) {
  TestReplica replica(n4);
  replica.run_for(5s);
  EXPECT_THAT(wishes(replica), IsEmpty()) << "nobody asked for anything";
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.run_for(120ms);
  replica.receive(n3, Doubt{Epoch(1)});
  EXPECT_THAT(wishes(replica), IsEmpty());
  replica.run_for(60ms);
  EXPECT_THAT(wishes(replica), ElementsAre(std::pair(n2, Epoch(5))));
  replica.run_for(90ms);
  EXPECT_THAT(wishes(replica), ElementsAre(std::pair(n2, Epoch(5)), std::pair(n3, Epoch(5))));
  EXPECT_EQ(replica->view(), Epoch(1)) << "alone it goes no further";
}

TEST(HotStuffPacemaker, WhoWaitsAloneAsksTheOthersAndGoesOnVoting) {
  TestReplica replica(n4);
  replica.receive(n1, wanted);
  replica.run_for(150ms);
  std::vector<NodeId> asked;
  for (const auto& each : replica.sent<Doubt>()) asked.push_back(each.to);
  EXPECT_THAT(asked, ElementsAre(n2, n3, n1));
  replica.receive(n2, Doubt{Epoch(5)});
  replica.receive(n3, Doubt{.turn = Epoch(1), .lacks = true});
  replica.run_for(1s);
  EXPECT_THAT(wishes(replica), IsEmpty());
  replica.propose(founding);
  EXPECT_THAT(replica.votes(), SizeIs(1));
}

TEST(HotStuffPacemaker, ALeaderThatLacksBlocksHandsOn) {
  TestReplica leader(n1);
  leader.receive(n2, News{{}, certificate(founding), {}});
  leader.run_for(90ms);
  TestReplica other(n4);
  other.receive(n1, leader.sent<NewView>().at(0).message);
  EXPECT_THAT(wishes(other), ElementsAre(std::pair(n2, Epoch(5))));
}

TEST(HotStuffPacemaker, AQuorumThatWaitsNoLongerBeginsTheNextTurn) {
  TestReplica replica(n2);
  replica.receive(n1, wanted);
  replica.receive(n1, wish(n1, Epoch(5)));
  replica.receive(n1, wish(n1, Epoch(5)));
  NewView forged = wish(n3, Epoch(5));
  forged.signature = wish(n4, Epoch(5)).signature;
  replica.receive(n3, forged);
  replica.receive(n4, wish(n4, Epoch(9)));
  EXPECT_EQ(replica->view(), Epoch(1));
  replica.receive(n4, wish(n4, Epoch(5)));
  replica.receive(n3, wish(n3, Epoch(5), certificate(founding)));
  EXPECT_EQ(replica->view(), Epoch(5));
}

// None of a quorum is locked on anything later, so all can vote for it.
TEST(HotStuffPacemaker, ANewLeaderProposesOnTheHighestCertificateThatAQuorumKnows) {
  TestReplica replica(n2);
  replica.propose(founding);
  replica.forget();
  replica.receive(n1, wish(n1, Epoch(5)));
  replica.receive(n3, wish(n3, Epoch(5), certificate(founding)));
  replica.receive(n4, wish(n4, Epoch(5)));
  const auto proposals = replica.sent<Proposal>();
  ASSERT_THAT(proposals, SizeIs(3)) << "one message to each";
  const auto block = codec::decode<Block>(proposals[0].message.block);
  EXPECT_EQ(block->justify.view, Epoch(1));
  EXPECT_TRUE(notary_of(n4).proves(proposals[0].message.passage));
}

TEST(HotStuffPacemaker, AViewBeginsWithAProof) {
  TestReplica replica(n4);
  replica.propose(block_on(beginning, Epoch(5)));
  replica.propose(block_on(beginning, Epoch(5)), passage(Epoch(5), {n1, n1, n1}));
  replica.propose(block_on(beginning, Epoch(5)), passage(Epoch(9)));
  EXPECT_EQ(replica->view(), Epoch(1));
  EXPECT_THAT(replica.votes(), IsEmpty());
  replica.propose(block_on(beginning, Epoch(5)), passage(Epoch(5)));
  EXPECT_EQ(replica->view(), Epoch(5));
  EXPECT_THAT(replica.votes(), SizeIs(1));
}

TEST(HotStuffPacemaker, EachTurnThatIsGivenUpMakesTheNextOneLonger) {
  TestReplica replica(n4);
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.receive(n2, News{{}, beginning, passage(Epoch(5))});
  replica.forget();
  replica.run_for(270ms);
  replica.receive(n3, Doubt{Epoch(5)});
  EXPECT_THAT(wishes(replica), IsEmpty());
  replica.run_for(60ms);
  EXPECT_THAT(wishes(replica), ElementsAre(std::pair(n3, Epoch(9))));
}

TEST(HotStuffPacemaker, AReplicaVotesNoMoreInATurnThatItGaveUp) {
  TestReplica replica(n4);
  replica.receive(n1, wanted);
  replica.run_for(120ms);
  replica.receive(n3, Doubt{Epoch(1)});
  replica.run_for(60ms);
  TestReplica restarted(n4, replica.disk);
  for (TestReplica* each : {&replica, &restarted}) {
    each->propose(founding);
    EXPECT_THAT(each->votes(), IsEmpty());
    each->propose(block_on(certificate(founding), Epoch(5)), passage(Epoch(5)));
    EXPECT_THAT(each->votes(), SizeIs(1));
  }
}

TEST(HotStuffPacemaker, WhoIsBehindIsToldWhatBeganSince) {
  TestReplica replica(n4);
  replica.receive(n2, News{{}, beginning, passage(Epoch(5))});
  replica.forget();
  replica.receive(n3, wish(n3, Epoch(1)));
  const auto news = replica.sent<News>();
  ASSERT_THAT(news, SizeIs(1));
  EXPECT_EQ(news[0].to, n3);
  EXPECT_EQ(news[0].message.passage.view, Epoch(5));
}

}  // namespace
}  // namespace quorate::hotstuff
