#include "replog/raft/witness.h"

#include <gtest/gtest.h>

#include "core/codec.h"
#include "replog/raft/messages.h"

namespace quorate::raft::witness_test {
namespace {

std::uint8_t kind(const Message& message) { return witness().kind(codec::encode(message)); }

witness::Pledges told(const Message& message) {
  witness::Pledges pledges;
  witness().told(codec::encode(message), pledges);
  return pledges;
}

TEST(RaftWitness, TellsMessagesApartWithoutDecodingThem) {
  EXPECT_EQ(kind(PreVote{Epoch(1), Index(1), Epoch(1)}), kind(PreVote{Epoch(900), {}, {}}));
  EXPECT_NE(kind(PreVote{}), kind(RequestVote{}));
}

TEST(RaftWitness, ReadsTheVoteOfARecord) {
  witness::Pledges pledges;
  const std::vector<Write> writes{PutRecord{hard_state_key, codec::encode(HardState{Epoch(7), NodeId(2)})},
                                  PutRecord{"another", codec::encode(HardState{Epoch(8), NodeId(2)})}};
  witness().written(writes, pledges);
  ASSERT_EQ(pledges.size(), 1U);
  const auto& vote = std::get<witness::Vote>(pledges[0]);
  EXPECT_EQ(vote.epoch, Epoch(7));
  EXPECT_EQ(vote.to, NodeId(2));
}

TEST(RaftWitness, ReadsWhatAFollowerAsksForItsClients) {
  const auto read = [](const Message& message) { return witness().read(codec::encode(message)); };
  const auto asked = read(ReadIndex{9, replicated_log::ReadMode::lease});
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->id, 9U);
  EXPECT_FALSE(asked->answered);
  EXPECT_EQ(asked->mode, replicated_log::ReadMode::lease);
  EXPECT_EQ(read(ReadIndexReply{9, true, Index(4)})->index, Index(4));
  EXPECT_TRUE(read(ReadIndexReply{9, false, Index(4)})->index.none());
  EXPECT_FALSE(read(TimeoutNow{Epoch(1)}));
}

TEST(RaftWitness, AnAnswerTellsTheTermOfWhoGivesIt) {
  for (const Message& answer :
       {Message(HeartbeatReply{Epoch(7), 1}), Message(RequestVoteReply{Epoch(7), true}),
        Message(PreVoteReply{Epoch(7), false, {}, {}})}) {
    const auto pledges = told(answer);
    ASSERT_EQ(pledges.size(), 1U);
    EXPECT_EQ(std::get<witness::Vote>(pledges[0]).epoch, Epoch(7));
  }
  EXPECT_TRUE(told(Heartbeat{Epoch(7), {}, 1}).empty());
  EXPECT_TRUE(told(PreVoteReply{Epoch(7), true, {}, {}}).empty()) << "that is the term it was asked about";
}

}  // namespace
}  // namespace quorate::raft::witness_test
