#include "sim/judges/acceptor_judge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/codec.h"

namespace quorate::sim::acceptor_judge_test {
namespace {

const NodeId node(1);
const Membership three{
    {{NodeId(1), Role::voter, {}}, {NodeId(2), Role::voter, {}}, {NodeId(3), Role::voter, {}}}, {}, {}};

// Each record is a pledge, by its place here; a message says the same.
std::vector<witness::Pledge> book;
class Told final : public Witness {
 public:
  Told() : Witness({.order = witness::Order::slots, .epochs = true, .window = 1}) {}
  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put != nullptr) into.push_back(book[std::stoul(put->key)]);
    }
  }
  void told(const Bytes& message, witness::Pledges& into) const override {
    into.push_back(book[std::stoul(message.str())]);
  }
  std::uint8_t kind(const Bytes& /*message*/) const override { return 0; }
  Bytes forge(Choices& /*choices*/, const Bytes& value) const override { return value; }
  std::vector<codec::Sample> samples() const override { return {}; }
};

class Acceptors : public testing::Test {
 protected:
  Acceptors() {
    book.clear();
    judge_.started(node, {}, three);
  }
  // Written by node 1, and durable if so; the property that is broken, if any.
  std::string writes(witness::Pledge pledge, bool durably = true) {
    book.push_back(std::move(pledge));
    const auto found =
        judge_.wrote(node, Ticket(++tickets_), {PutRecord{std::to_string(book.size() - 1), {}}});
    if (durably) judge_.durable(node, Ticket(tickets_));
    return found ? found->property : "";
  }
  std::string says(witness::Pledge pledge) {
    book.push_back(std::move(pledge));
    const auto found = judge_.sends(node, Bytes::copy(std::to_string(book.size() - 1)));
    return found ? found->property : "";
  }
  static witness::Accepted accepted(std::uint64_t slot, std::uint64_t round, const char* value) {
    return {Index(slot), {round, {}}, EntryKind::payload, Bytes::copy(value)};
  }

  Told witness_;
  AcceptorJudge judge_{witness_};
  std::uint64_t tickets_ = 0;
};

TEST_F(Acceptors, KeepAPromiseForAllSlots) {
  EXPECT_EQ(writes(accepted(1, 1, "a")), "");
  EXPECT_EQ(writes(witness::Promised{{}, {3, {}}}), "");
  EXPECT_EQ(writes(accepted(1, 1, "a")), "") << "that stood there before";
  EXPECT_EQ(writes(accepted(2, 3, "b")), "");
  EXPECT_EQ(writes(accepted(3, 2, "c")), "kept promise");
  auto learnt = accepted(4, 2, "d");
  learnt.learnt = true;
  EXPECT_EQ(writes(learnt), "");
}

TEST_F(Acceptors, AcceptAValueAgainUnderALaterBallot) {
  EXPECT_EQ(writes(accepted(1, 1, "a")), "");
  EXPECT_EQ(writes(witness::AcceptedAgain{Index(1), {4, {}}}), "");
  EXPECT_EQ(writes(accepted(1, 4, "b")), "one value");
}

TEST_F(Acceptors, MayStillNoteBallotsOfWhatWasCutAway) {
  EXPECT_EQ(writes(accepted(1, 1, "a")), "");
  judge_.started(node, {.records = {}, .snapshot = SnapshotMeta{Index(1), {}, {}, {}}, .log = {}}, three);
  EXPECT_EQ(writes(witness::AcceptedAgain{Index(1), {1, {}}}), "");
  EXPECT_EQ(writes(witness::AcceptedAgain{Index(1), {1, {}}}), "");
}

TEST_F(Acceptors, SayWhatIsDurable) {
  EXPECT_EQ(says(witness::Promised{{}, {3, {}}}), "durable promise");
  EXPECT_EQ(writes(witness::Promised{{}, {3, {}}}, false), "");
  EXPECT_EQ(says(witness::Promised{{}, {3, {}}}), "durable promise");
  judge_.durable(node, Ticket(tickets_));
  EXPECT_EQ(says(witness::Promised{{}, {3, {}}}), "");
  EXPECT_EQ(says(witness::Begun{{}, {3, node}}), "one ballot");
  EXPECT_EQ(writes(witness::Begun{{}, {3, NodeId(2)}}), "");
  EXPECT_EQ(says(witness::Begun{{}, {3, node}}), "one ballot") << "that was another's";
  EXPECT_EQ(writes(witness::Begun{{}, {3, node}}), "");
  EXPECT_EQ(says(witness::Begun{{}, {3, node}}), "");
  EXPECT_EQ(says(accepted(1, 3, "")), "durable promise");
}

TEST_F(Acceptors, ForgetOnlyWhatTheLogHolds) {
  EXPECT_EQ(writes(witness::Released{Index(1)}), "bound acceptor");
  EXPECT_FALSE(judge_.wrote(node, Ticket(9), {AppendEntries{{Entry{Epoch(1), Index(1), {}, {}}}}}));
  EXPECT_EQ(writes(witness::Released{Index(1)}), "");
}

TEST_F(Acceptors, ChooseOnlyAsAMajority) {
  EXPECT_EQ(writes(accepted(1, 1, "a")), "");
  const auto found = judge_.committed({Epoch(1), Index(1), EntryKind::payload, Bytes::copy("a")});
  ASSERT_TRUE(found);
  EXPECT_STREQ(found->property, "one value");
}

TEST_F(Acceptors, WhatWasLearntMayBeAcceptedUnderALaterBallot) {
  witness::Accepted learnt = accepted(4, 2, "a");
  learnt.learnt = true;
  EXPECT_EQ(writes(learnt), "");
  EXPECT_EQ(writes(witness::Promised{{}, {9, {}}}), "");
  EXPECT_EQ(writes(witness::AcceptedAgain{Index(4), {7, {}}}), "")
      << "noted with what was accepted around it";
  EXPECT_EQ(writes(accepted(4, 7, "a")), "");
  EXPECT_EQ(writes(accepted(4, 7, "b")), "one value");
}

}  // namespace
}  // namespace quorate::sim::acceptor_judge_test
