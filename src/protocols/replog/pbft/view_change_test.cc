// The rules of view changes, and what a proof must be.
#include "replog/pbft/test_replica.h"

namespace quorate::pbft {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

const Bytes first = command(n1, 1, "first");
const Bytes second = command(n2, 1, "second");
const Bytes third = command(n3, 1, "third");

TEST(PbftViewChange, WhatFollowsIsTheLatestOfEachSlotAndNothingInGaps) {
  const auto early = run_of(Epoch(1), Index(1), {first, second});
  const auto late = run_of(Epoch(2), Index(2), {third});
  const auto behind_a_gap = run_of(Epoch(1), Index(4), {second});
  const NewView view =
      new_view(n3, Epoch(3),
               {change(n1, Epoch(3), {certificate(late)}),
                change(n2, Epoch(3), {certificate(early), certificate(behind_a_gap)}), change(n3, Epoch(3))});
  ASSERT_TRUE(notary_of(n4).valid(view));
  const Opening opening = what_follows(view, tight.interval);
  ASSERT_THAT(opening.runs, SizeIs(1));
  EXPECT_EQ(opening.runs[0].first, Index(1));
  EXPECT_THAT(opening.runs[0].values, ElementsAre(digest_of(first), digest_of(third),
                                                  digest_of(null_value(Epoch(3))), digest_of(second)));
}

TEST(PbftViewChange, WhatFollowsBeginsBehindTheLatestStableCheckpoint) {
  Proof stable{Index(4), "history", {}};
  for (const NodeId node : {n1, n2, n4})
    stable.signatures.push_back({node, notary_of(node).sign_checkpoint(Index(4), "history")});
  const NewView view =
      new_view(n2, Epoch(2),
               {change(n1, Epoch(2), {certificate(run_of(Epoch(1), Index(1), {first}))}),
                change(n2, Epoch(2), {certificate(run_of(Epoch(1), Index(5), {second}))}, stable),
                change(n3, Epoch(2))});
  ASSERT_TRUE(notary_of(n4).valid(view));
  const Opening opening = what_follows(view, tight.interval);
  EXPECT_EQ(opening.base.index, Index(4));
  ASSERT_THAT(opening.runs, SizeIs(1));
  EXPECT_EQ(opening.runs[0].first, Index(5));
}

TEST(PbftViewChange, TellsWhatIsPrepared) {
  TestReplica replica(n4);
  const auto run = run_of(Epoch(1), Index(1), {first});
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {first}));
  replica.receive(n2, vote(n2, run));
  replica.sync();
  replica.receive(n2, change(n2, Epoch(2)));
  replica.receive(n3, change(n3, Epoch(2)));
  const auto told = replica.sent<ViewChange>();
  ASSERT_THAT(told, SizeIs(3));
  ASSERT_THAT(told[0].message.prepared, SizeIs(1));
  EXPECT_TRUE(notary_of(n1).valid(told[0].message));
}

// The new primary says nothing of what follows; and what it says in its own name for these slots is too late.
TEST(PbftViewChange, EveryReplicaRecomputesWhatFollows) {
  TestReplica replica(n4);
  const auto run = run_of(Epoch(1), Index(1), {first});
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {first}));
  replica.sync();
  replica.forget();
  replica.receive(
      n2, new_view(n2, Epoch(2),
                   {change(n1, Epoch(2), {certificate(run)}), change(n2, Epoch(2)), change(n3, Epoch(2))}));
  const Bytes other = command(n2, 1, "other", Epoch(2));
  replica.receive(n2, proposal(n2, Epoch(2), Index(1), {other}));
  replica.sync();
  const auto votes = replica.sent<Prepare>();
  ASSERT_THAT(votes, SizeIs(3));
  EXPECT_EQ(votes[0].message.run, digest_of(run_of(Epoch(2), Index(1), {first})));
}

TEST(PbftViewChange, ANewViewTakesAQuorumOfViewChanges) {
  TestReplica replica(n4);
  replica.receive(n2, new_view(n2, Epoch(2), {change(n1, Epoch(2)), change(n2, Epoch(2))}));
  replica.receive(n2,
                  new_view(n2, Epoch(2), {change(n1, Epoch(2)), change(n2, Epoch(2)), change(n2, Epoch(2))}));
  replica.receive(n2,
                  new_view(n2, Epoch(2), {change(n1, Epoch(2)), change(n2, Epoch(2)), change(n3, Epoch(3))}));
  replica.receive(n3,
                  new_view(n3, Epoch(2), {change(n1, Epoch(2)), change(n2, Epoch(2)), change(n3, Epoch(2))}));
  EXPECT_EQ(replica->view(), Epoch(1));
  replica.receive(n3,
                  new_view(n2, Epoch(2), {change(n1, Epoch(2)), change(n2, Epoch(2)), change(n3, Epoch(2))}));
  EXPECT_EQ(replica->view(), Epoch(2)) << "whoever passes it on";
}

TEST(PbftViewChange, FPlusOneTakeOthersAlongToTheLeastOfTheirViews) {
  TestReplica replica(n4);
  replica.receive(n3, change(n3, Epoch(9)));
  EXPECT_EQ(replica->view(), Epoch(1));
  replica.receive(n2, change(n2, Epoch(4)));
  EXPECT_EQ(replica->view(), Epoch(4));
  EXPECT_TRUE(replica->changing());
}

TEST(PbftViewChange, ThePrimaryIsGivenUpWhenItServesNobodyAndEachTimeLater) {
  TestReplica replica(n4);
  replica.run_for(5s);
  EXPECT_EQ(replica->view(), Epoch(1)) << "nobody asked for anything";
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.receive(n2, Status{Epoch(1), false, {}, {}, {}, false, true});
  replica.run_for(120ms);
  EXPECT_EQ(replica->view(), Epoch(1));
  replica.run_for(60ms);
  EXPECT_EQ(replica->view(), Epoch(2));
  replica.run_for(5s);
  EXPECT_EQ(replica->view(), Epoch(2)) << "alone it goes no further";
  replica.receive(n1, change(n1, Epoch(2)));
  replica.receive(n3, change(n3, Epoch(2)));
  replica.run_for(270ms);
  EXPECT_EQ(replica->view(), Epoch(2));
  replica.run_for(60ms);
  EXPECT_EQ(replica->view(), Epoch(3)) << "twice as long";
  replica.receive(n1, change(n1, Epoch(3)));
  replica.receive(n2, change(n2, Epoch(3)));
  replica.run_for(570ms);
  EXPECT_EQ(replica->view(), Epoch(3));
  replica.run_for(60ms);
  EXPECT_EQ(replica->view(), Epoch(4)) << "and twice that";
}

TEST(PbftViewChange, AReplicaThatAloneSuspectsThePrimarySaysSoAndStays) {
  TestReplica replica(n4);
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.receive(n2, Status{Epoch(7), false, {}, {}, {}, false, true});
  replica.run_for(1s);
  EXPECT_EQ(replica->view(), Epoch(1));
  EXPECT_TRUE(replica.sent<Status>().back().message.suspects);
  replica.receive(n3, change(n3, Epoch(2)));
  EXPECT_EQ(replica->view(), Epoch(2));
}

TEST(PbftViewChange, APrimaryThatLagsFarHandsOnAtOnce) {
  TestReplica primary(n1);
  Proof stable{Index(12), "history", {}};
  for (const NodeId node : {n2, n3, n4})
    stable.signatures.push_back({node, notary_of(node).sign_checkpoint(stable.index, "history")});
  primary.receive(n2, Stable{stable});
  primary.run_for(30ms);
  TestReplica backup(n4);
  backup.receive(n1, primary.sent<ViewChange>().at(0).message);
  EXPECT_EQ(backup->view(), Epoch(2));
}

// Or one that is ahead, and whose earlier view change was lost, would wait for the others for ever, and they
// for it.
TEST(PbftViewChange, WhoIsAheadCountsAmongThoseThatGaveUpTheView) {
  TestReplica replica(n4);
  replica.receive(n1, change(n1, Epoch(2)));
  replica.receive(n3, change(n3, Epoch(3)));
  EXPECT_EQ(replica->view(), Epoch(2));
  replica.run_for(2s);
  EXPECT_EQ(replica->view(), Epoch(3));
}

TEST(PbftViewChange, WhoGaveUpAViewVotesInItNoMoreAlsoBehindARestart) {
  TestReplica before(n4);
  before.receive(n2, change(n2, Epoch(2)));
  before.receive(n3, change(n3, Epoch(2)));
  before.receive(n1, proposal(n1, Epoch(1), Index(1), {first}));
  before.sync();
  EXPECT_THAT(before.sent<Prepare>(), IsEmpty());
  TestReplica replica(n4, before.disk);
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {first}));
  replica.sync();
  EXPECT_THAT(replica.sent<Prepare>(), IsEmpty());
  EXPECT_THAT(replica.sent<ViewChange>(), SizeIs(3));
}

TEST(PbftNotary, ProofsTakeDistinctSignersOfThisViewAndThisLog) {
  const auto run = run_of(Epoch(2), Index(1), {first});
  EXPECT_TRUE(notary_of(n4).proves(certificate(run)));
  EXPECT_FALSE(notary_of(n4).proves(certificate(run, {n1, n2}))) << "too few";
  EXPECT_FALSE(notary_of(n4).proves(certificate(run, {n1, n2, n2}))) << "one twice";
  Certificate replayed = certificate(run_of(Epoch(1), Index(1), {first}));
  replayed.run.view = Epoch(2);
  EXPECT_FALSE(notary_of(n4).proves(replayed)) << "of another view";
  EXPECT_FALSE(notary_of(n4, "another").proves(certificate(run))) << "of another keyspace";
  EXPECT_FALSE(notary_of(n4, "test", Index(7)).proves(certificate(run))) << "of another generation";
  Certificate stranger = certificate(run, {n1, n2});
  stranger.votes.push_back({NodeId(5), notary_of(NodeId(5)).vote(digest_of(run))});
  EXPECT_FALSE(notary_of(n4).proves(stranger)) << "of no replica";
}

TEST(PbftNotary, ASignatureIsGoodForOnePurpose) {
  const Digest what = digest_of(first);
  EXPECT_TRUE(notary_of(n1).voted(n2, what, notary_of(n2).vote(what)));
  EXPECT_FALSE(notary_of(n1).voted(n2, what, notary_of(n2).sign_state(what)));
}

TEST(PbftNotary, AViewChangeProvesWhatItTells) {
  const auto run = run_of(Epoch(1), Index(1), {first});
  EXPECT_TRUE(notary_of(n4).valid(change(n1, Epoch(2), {certificate(run)})));
  EXPECT_FALSE(notary_of(n4).valid(change(n1, Epoch(2), {certificate(run, {n1, n2})})));
  EXPECT_FALSE(notary_of(n4).valid(change(n1, Epoch(1), {certificate(run)}))) << "prepared in a view to come";
  EXPECT_FALSE(notary_of(n4).valid(change(n1, Epoch(2), {certificate(run_of(Epoch(1), Index(9), {first}))})))
      << "beyond its watermarks";
  EXPECT_FALSE(notary_of(n4).valid(change(n1, Epoch(2), {}, {Index(4), "history", {}}))) << "no proof";
}

TEST(PbftNotary, QuorumsAreNLessF) {
  const auto quorum = [](std::uint64_t n) {
    std::vector<NodeId> replicas;
    for (std::uint64_t i = 1; i <= n; ++i) replicas.emplace_back(i);
    return Notary(n1, replicas, std::make_shared<TestKeys>(replicas), {}).quorum();
  };
  EXPECT_EQ(quorum(1), 1U);
  EXPECT_EQ(quorum(4), 3U);
  EXPECT_EQ(quorum(5), 4U);
  EXPECT_EQ(quorum(6), 5U);
  EXPECT_EQ(quorum(7), 5U);
}

}  // namespace
}  // namespace quorate::pbft
