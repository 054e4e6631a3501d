#include "replog/zab/witness.h"

#include <gmock/gmock.h>

#include "replog/zab/test_node.h"

namespace quorate::zab::witness_test {
namespace {

template <class P>
std::vector<P> only(const witness::Pledges& pledges) {
  std::vector<P> found;
  for (const auto& pledge : pledges) {
    if (const auto* one = std::get_if<P>(&pledge)) found.push_back(*one);
  }
  return found;
}

TEST(ZabWitness, ReadsFromWhatANodeWritesWhatItPromisedAndWhoseHistoryItHas) {
  TestNode node(n2);
  node.follow(n1);
  node.receive(n1, LeaderInfo{Epoch(4), {}});
  node.receive(n1, Diff{Epoch(4), {}, {txn(3, 1)}, {}});
  node.receive(n1, NewLeader{Epoch(4), zxid(4, 1)});
  witness::Pledges pledges;
  for (const auto& persist : node.unsynced) witness().written(persist.writes, pledges);
  ASSERT_EQ(only<witness::Vote>(pledges).size(), 1U);
  EXPECT_EQ(only<witness::Vote>(pledges)[0].epoch, Epoch(4));
  EXPECT_EQ(only<witness::Vote>(pledges)[0].to, n1);
  ASSERT_EQ(only<witness::AcceptedAgain>(pledges).size(), 1U);
  EXPECT_EQ(only<witness::AcceptedAgain>(pledges)[0].ballot.round, 4U);
}

TEST(ZabWitness, SaysWhatAMessageBindsItsSenderTo) {
  const auto told = [](const Message& message) {
    witness::Pledges pledges;
    witness().told(codec::encode(message), pledges);
    return pledges;
  };
  EXPECT_EQ(only<witness::Vote>(told(FollowerInfo{Epoch(3), n1})).at(0).epoch, Epoch(3));
  EXPECT_EQ(only<witness::Vote>(told(Ack{Epoch(4), Index(6), true, false})).at(0).epoch, Epoch(4));
  EXPECT_EQ(only<witness::HandsOver>(told(Resign{Epoch(4), n2, true})).size(), 1U);
  EXPECT_TRUE(told(Resign{Epoch(4), n2, false}).empty());
  EXPECT_TRUE(told(Propose{Epoch(4), {}, {}, {}}).empty());
}

TEST(ZabWitness, KnowsReadsAtFollowers) {
  const auto asked = witness().read(codec::encode(Message(Sync{7, rl::ReadMode::lease})));
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->mode, rl::ReadMode::lease);
  const auto answer = witness().read(codec::encode(Message(SyncReply{7, true, Index(3)})));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->index, Index(3));
  EXPECT_FALSE(witness().read(codec::encode(Message(Commit{Epoch(4), Index(1)}))));
}

}  // namespace
}  // namespace quorate::zab::witness_test
