// The rules of the normal case, of checkpoints, of clients and of catching up, each by a replica alone.
#include "replog/pbft/test_replica.h"

namespace quorate::pbft {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

const Bytes a = command(n1, 1, "a");
const Bytes b = command(n2, 1, "b");
const Bytes c = command(n3, 1, "c");

TEST(PbftOrdering, PreparedTakesAQuorumOfDistinctVotesForOneRun) {
  TestReplica replica(n4);
  const auto run = run_of(Epoch(1), Index(1), {a});
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {a}));
  replica.sync();  // the primary's vote, and its own
  replica.receive(n1, vote(n1, run));
  replica.receive(n3, vote(n3, run_of(Epoch(1), Index(1), {b})));
  Prepare forged = vote(n2, run);
  forged.vote = vote(n3, run).vote;
  replica.receive(n2, forged);
  replica.sync();
  EXPECT_THAT(replica.sent<Commit>(), IsEmpty());
  replica.receive(n3, vote(n3, run));
  replica.sync();
  EXPECT_THAT(replica.sent<Commit>(), SizeIs(3));
}

TEST(PbftOrdering, ExecutesWhatAQuorumCommits) {
  TestReplica replica(n4);
  const auto run = run_of(Epoch(1), Index(1), {a, b});
  const Commit commit{run.view, run.first, digest_of(run)};
  replica.receive(n1, commit);
  replica.receive(n2, commit);
  replica.receive(n3, commit);
  EXPECT_THAT(replica.executed(), IsEmpty()) << "of what it has not prepared";
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {a, b}));
  replica.receive(n2, vote(n2, run));
  replica.sync();
  EXPECT_THAT(replica.executed(), ElementsAre("a", "b"));

  TestReplica other(n4);
  other.receive(n1, proposal(n1, Epoch(1), Index(1), {a, b}));
  other.receive(n2, vote(n2, run));
  other.receive(n2, commit);
  other.receive(n2, commit);
  other.sync();
  EXPECT_THAT(other.executed(), IsEmpty()) << "two of four commit";
}

TEST(PbftOrdering, VotesAndCertificatesAreDurableBeforeTheyAreTold) {
  TestReplica replica(n4);
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {a}));
  ASSERT_THAT(replica.sent<Prepare>(), SizeIs(3));
  ASSERT_THAT(replica.unsynced, SizeIs(1));
  EXPECT_EQ(replica.sent<Prepare>()[0].after, replica.unsynced[0].ticket);
  replica.sync();
  replica.receive(n2, vote(n2, run_of(Epoch(1), Index(1), {a})));
  ASSERT_THAT(replica.sent<Commit>(), SizeIs(3));
  ASSERT_THAT(replica.unsynced, SizeIs(1));
  EXPECT_EQ(replica.sent<Commit>()[0].after, replica.unsynced[0].ticket);
}

TEST(PbftOrdering, OneThatStartsAgainTakesNoOtherRunForTheSameSlots) {
  TestReplica before(n4);
  before.receive(n1, proposal(n1, Epoch(1), Index(1), {a}));
  before.sync();
  TestReplica replica(n4, before.disk);
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {b}));
  replica.sync();
  const auto votes = replica.sent<Prepare>();
  ASSERT_THAT(votes, SizeIs(3));
  EXPECT_EQ(votes[0].message.run, digest_of(run_of(Epoch(1), Index(1), {a})));
}

TEST(PbftOrdering, APrimaryInventsNoCommand) {
  TestReplica replica(n4);
  Value value = *codec::decode<Value>(a);
  value.request.payload = Bytes::literal("invented");
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {codec::encode(value)}));
  value.request.id = {};
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {codec::encode(value)}));
  replica.sync();
  EXPECT_THAT(replica.sent<Prepare>(), IsEmpty());
}

TEST(PbftOrdering, ARequestIsExecutedOnce) {
  TestReplica replica(n4);
  replica.commit(Index(1), {a, a});
  replica.commit(Index(3), {a, b});
  EXPECT_THAT(replica.executed(), ElementsAre("a", "", "", "b"));
}

TEST(PbftOrdering, RequestsGoToAllReplicas) {
  TestReplica replica(n4);
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  std::vector<NodeId> to;
  for (const auto& each : replica.sent<Request>()) to.push_back(each.to);
  EXPECT_THAT(to, ElementsAre(n1, n2, n3));
}

// Its client could else depose an honest primary, or make that propose what the backups refuse.
TEST(PbftOrdering, ABadlySignedRequestIsNeitherProposedNorHeldAgainstThePrimary) {
  Request request = codec::decode<Value>(b)->request;
  request.signature = Bytes::literal("bad");
  for (const NodeId node : {n1, n4}) {
    TestReplica replica(node);
    replica.receive(n2, request);
    replica.receive(n2, change(n2, Epoch(2)));
    replica.run_for(2s);
    EXPECT_THAT(replica.sent<PrePrepare>(), IsEmpty());
    EXPECT_THAT(replica.sent<Request>(), IsEmpty());
    EXPECT_EQ(replica->view(), Epoch(1));
  }
}

TEST(PbftOrdering, AHeapOfForgeriesDoesNotShieldThePrimary) {
  TestReplica replica(n4);
  for (std::uint64_t number = 1; number <= 2000; ++number) {
    Request forged = byzantine::request_of(notary_of(n1), {n1, 1, number}, "");
    forged.signature = Bytes::literal("bad");
    replica.receive(n1, forged);
  }
  replica.ask(rl::Propose{1, {Bytes::literal("mine")}});
  replica.run_for(1s);
  EXPECT_TRUE(replica.sent<Status>().back().message.suspects);
}

TEST(PbftOrdering, OnlyItsClientIsBelievedARequestWithoutASignature) {
  Value value = *codec::decode<Value>(b);
  value.request.payload = Bytes::literal("invented");
  TestReplica replica(n4);
  replica.receive(n1, value.request);
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {codec::encode(value)}));
  EXPECT_THAT(replica.sent<Prepare>(), IsEmpty());
}

TEST(PbftOrdering, WhatIsExecutedIsWrittenWithTheNextVoteOrTick) {
  TestReplica replica(n4);
  replica.commit(Index(1), {a});
  replica.commit(Index(2), {b});
  EXPECT_THAT(replica.executed(), ElementsAre("a", "b"));
  EXPECT_THAT(replica.disk.log, SizeIs(1));
  replica.run_for(30ms);
  EXPECT_THAT(replica.disk.log, SizeIs(2));
}

TEST(PbftOrdering, NothingIsOrderedBeyondTheWatermarks) {
  TestReplica replica(n4);
  replica.commit(Index(1), {a, b, c});
  replica.commit(Index(4), {a});
  replica.commit(Index(5), {a, a, a, a});
  replica.forget();
  replica.receive(n1, proposal(n1, Epoch(1), Index(9), {a}));
  EXPECT_THAT(replica.sent<Prepare>(), IsEmpty());
  const Digest history = TestReplica(n4, replica.disk)->history();  // of slot 8; of 4 it is another
  const auto told = [&](NodeId node, const Digest& what) {
    replica.receive(node, Checkpoint{Index(8), what, notary_of(node).sign_checkpoint(Index(8), what)});
  };
  told(n1, history);
  told(n1, history);
  told(n2, "another");
  EXPECT_EQ(replica->stable(), Index()) << "two of four say the same";
  told(n3, history);
  EXPECT_EQ(replica->stable(), Index(8));
  EXPECT_THAT(replica.sent<Prepare>(), SizeIs(3)) << "slot 9 is between the watermarks now";
  replica.sync();
  for (const auto& [key, value] : replica.disk.records)
    EXPECT_FALSE(key.starts_with(prepared_prefix)) << key << " is not needed any more";
}

TEST(PbftOrdering, WhatWasExecutedIsBelievedForFPlusOne) {
  TestReplica replica(n4);
  replica.receive(n1, Executed{Index(1), {digest_of(a)}});
  replica.receive(n1, Executed{Index(1), {digest_of(a)}});
  replica.receive(n2, Executed{Index(1), {digest_of(b)}});
  EXPECT_THAT(replica.sent<AskValues>(), IsEmpty());
  replica.receive(n3, Executed{Index(1), {digest_of(a)}});
  ASSERT_THAT(replica.sent<AskValues>(), SizeIs(1));
  replica.receive(n3, Values{{b}});
  replica.receive(n3, Values{{a}});
  replica.sync();
  EXPECT_THAT(replica.executed(), ElementsAre("a"));
}

TEST(PbftOrdering, AStateIsBelievedForFPlusOneAndNotForItsSender) {
  TestReplica replica(n4);
  Founded founded{{Index(8),
                   Epoch(1),
                   "history",
                   {},
                   replica.disk.records.empty() ? Membership() : Membership(),
                   Bytes::literal("state")},
                  {},
                  true};
  const auto sign = [&](NodeId node) {
    founded.signatures.push_back({node, notary_of(node).sign_state(digest_of(founded.foundation))});
  };
  sign(n1);
  sign(n1);
  replica.receive(n1, founded);
  EXPECT_THAT(replica.sent<AskState>(), IsEmpty()) << "one signed twice";
  founded.signatures.pop_back();
  sign(n2);
  replica.receive(n1, founded);
  ASSERT_THAT(replica.sent<AskState>(), SizeIs(1));
  replica.ask(rl::SnapshotReceived{n1, Epoch(1), {Index(8), Epoch(1), {}, Bytes::literal("forged")}});
  EXPECT_EQ(replica->executed(), Index());
  replica.receive(n1, founded);
  replica.ask(rl::SnapshotReceived{n1, Epoch(1), {Index(8), Epoch(1), {}, Bytes::literal("state")}});
  replica.sync();
  EXPECT_EQ(replica->executed(), Index(8));
  EXPECT_THAT(replica.told<rl::Restore>(), SizeIs(1));
}

TEST(PbftClients, EachRequestIsAdmittedOnceInAnyOrder) {
  Clients clients;
  EXPECT_TRUE(clients.admit({n1, 1, 2}));
  EXPECT_TRUE(clients.admit({n1, 1, 1}));
  EXPECT_FALSE(clients.admit({n1, 1, 1}));
  EXPECT_FALSE(clients.admit({n1, 1, 2}));
  EXPECT_THAT(clients.by_node[1].further, IsEmpty());
  EXPECT_TRUE(clients.admit({n1, 2, 1}));
  EXPECT_FALSE(clients.admit({n1, 1, 3})) << "of a life that is over";
  EXPECT_FALSE(clients.admit({n1, 2, 2 + Clients::most_ahead}));
  EXPECT_FALSE(clients.admit({n2, 0, 1}));
  EXPECT_FALSE(clients.admit({n2, 1, 0}));
}

}  // namespace
}  // namespace quorate::pbft
