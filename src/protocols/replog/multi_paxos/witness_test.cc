#include "replog/multi_paxos/witness.h"

#include <gmock/gmock.h>

#include "replog/multi_paxos/test_node.h"

namespace quorate::multi_paxos::witness_test {
namespace {

witness::Pledges written(TestNode& node) {
  witness::Pledges pledges;
  for (const auto& persist : node.unsynced) witness().written(persist.writes, pledges);
  node.sync();
  return pledges;
}
template <class P>
std::vector<P> only(const witness::Pledges& pledges) {
  std::vector<P> found;
  for (const auto& pledge : pledges) {
    if (const auto* one = std::get_if<P>(&pledge)) found.push_back(*one);
  }
  return found;
}

TEST(MultiPaxosWitness, ReadsPromisesAndVotesFromWhatANodeWrites) {
  TestNode node(n2);
  node.receive(n1, Accept{ballot(3, n1), {value(3, 1, "a")}, {}});
  node.receive(n1, Accept{ballot(3, n1), {value(3, 3, "c")}, {}});  // behind a gap
  const auto first = written(node);
  EXPECT_EQ(only<witness::Promised>(first).at(0).ballot.round, 3U);
  ASSERT_EQ(only<witness::Accepted>(first).size(), 2U);
  EXPECT_EQ(only<witness::Accepted>(first)[1].slot, Index(3));

  node.receive(n3, Accept{ballot(5, n3), {value(3, 1, "a"), value(4, 2, "b")}, {}});
  const auto again = written(node);
  ASSERT_EQ(only<witness::Accepted>(again).size(), 2U);  // 2, and 3 moves to the log
  EXPECT_EQ(only<witness::Accepted>(again)[0].ballot.round, 5U);
  EXPECT_EQ(only<witness::Accepted>(again)[1].ballot.round, 3U);
  EXPECT_EQ(only<witness::AcceptedAgain>(again).at(0).slot, Index(1));
  EXPECT_EQ(only<witness::Released>(again).at(0).slot, Index(3));
}

TEST(MultiPaxosWitness, TellsWhatWasLearntFromWhatWasAccepted) {
  TestNode node(n2);
  node.receive(n1, Learned{Index(1), {}, {value(3, 1, "a")}, Index(1), Epoch(3), {}});
  const auto pledges = written(node);
  ASSERT_EQ(only<witness::Accepted>(pledges).size(), 1U);
  EXPECT_TRUE(only<witness::Accepted>(pledges)[0].learnt);
}

TEST(MultiPaxosWitness, SaysWhatAMessageBindsItsSenderTo) {
  const auto told = [](const Message& message) {
    witness::Pledges pledges;
    witness().told(codec::encode(message), pledges);
    return pledges;
  };
  EXPECT_EQ(only<witness::Accepted>(told(Accepted{ballot(3, n1), Index(4), Index(6)})).size(), 3U);
  EXPECT_EQ(only<witness::Begun>(told(Prepare{ballot(3, n1), Index(4), {}})).at(0).ballot.node, n1);
  EXPECT_TRUE(told(Heartbeat{ballot(3, n1), {}, 1, {}}).empty());
}

}  // namespace
}  // namespace quorate::multi_paxos::witness_test
