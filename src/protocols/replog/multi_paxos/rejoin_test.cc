// An acceptor that lost its votes with a damaged log: rejoin.cc.
#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

// Node 3, which had accepted two values of node 1's, and has its records and nothing else.
TestNode damaged(std::optional<SnapshotMeta> state = {}) {
  TestNode before(n3);
  before.receive(n1, Accept{ballot(4, n1), {value(4, 1, "a"), value(4, 2, "b")}, {}});
  before.sync();
  const auto writes = rejoin(n3, before.disk.records, state);
  EXPECT_TRUE(writes) << writes.error();
  Recovered anew;
  for (const Write& write : *writes) test::apply(anew, write);
  return TestNode(n3, {1, 2, 3}, {}, anew);
}

TEST(MultiPaxosRejoin, WhoLostItsVotesObeysNoBallotThatItMayHaveVotedIn) {
  TestNode node = damaged();
  EXPECT_THAT(node.told<rl::Rejoining>(), SizeIs(1));
  node.receive(n1, Accept{ballot(4, n1), {value(4, 3, "c")}, {}});
  EXPECT_THAT(node.sent<Accepted>(), IsEmpty());
  EXPECT_THAT(node.sent<Preempted>(), SizeIs(1));
}

TEST(MultiPaxosRejoin, ItPromisesNothingUntilItHasWhatALaterLeaderTookOver) {
  TestNode node = damaged();
  node.sync();
  node.now += 1s;
  node.receive(n2, Poll{ballot(7, n2), {}});
  EXPECT_FALSE(node.sent<PollReply>().at(0).message.willing);
  node.receive(n2, Prepare{ballot(7, n2), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), IsEmpty());
  node.now += 1s;
  node.fire(MultiPaxos::election_timer);
  node.now += 1s;
  node.fire(MultiPaxos::election_timer);
  EXPECT_EQ(node->phase(), Phase::follower);

  // Another one leads, and has yet to decide again what it was told.
  node.receive(n2, Heartbeat{ballot(7, n2), {}, 1, {}, Index(2)});
  node.receive(n2, Accept{ballot(7, n2), {value(4, 1, "a")}, {}});
  node.receive(n2, Accept{ballot(7, n2), {value(4, 2, "b")}, Index(1)});
  node.sync();
  EXPECT_THAT(node.sent<Accepted>(), SizeIs(2));
  node.now += 1s;
  node.receive(n1, Prepare{ballot(8, n1), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), IsEmpty());
  EXPECT_THAT(node.told<rl::Rejoining>(), SizeIs(1));

  node.receive(n2, Decided{ballot(7, n2), Index(2)});
  node.sync();
  node.receive(n2, Heartbeat{ballot(7, n2), Index(2), 2, {}, Index(9)});
  ASSERT_THAT(node.told<rl::Rejoining>(), SizeIs(2));
  EXPECT_TRUE(node.told<rl::Rejoining>()[1].over);
  node.now += 1s;
  node.receive(n1, Prepare{ballot(8, n1), Index(1)});
  EXPECT_THAT(node.sent<Promise>(), SizeIs(1));
  node.sync();
  EXPECT_THAT(TestNode(n3, {1, 2, 3}, {}, node.disk).told<rl::Rejoining>(), IsEmpty());
}

TEST(MultiPaxosRejoin, ARestartOnTheWayChangesNothing) {
  TestNode node = damaged(SnapshotMeta{Index(1), Epoch(4), test::membership_of({1, 2, 3}), {}});
  node.receive(n2, Heartbeat{ballot(7, n2), {}, 1, {}, Index(2)});
  node.receive(n2, Accept{ballot(7, n2), {value(4, 2, "b")}, {}});
  node.sync();
  TestNode again(n3, {1, 2, 3}, {}, node.disk);
  EXPECT_EQ(again->acceptor().decided(), Index(1));
  again.now += 1s;
  again.receive(n1, Prepare{ballot(8, n1), Index(2)});
  EXPECT_THAT(again.sent<Promise>(), IsEmpty());
}

TEST(MultiPaxosRejoin, WhoIsNeededForAQuorumCanNotComeBackSo) {
  const std::map<RecordKey, Bytes> records{{initial_key, codec::encode(test::membership_of({2, 3}))}};
  EXPECT_FALSE(rejoin(n3, records, std::nullopt));
  EXPECT_TRUE(rejoin(n1, records, std::nullopt));  // it does not vote
  EXPECT_FALSE(rejoin(n3, {}, std::nullopt));
}

}  // namespace
}  // namespace quorate::multi_paxos
