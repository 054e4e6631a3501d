#include "sim/judges/certificate_judge.h"

#include <gtest/gtest.h>

namespace quorate::sim::certificate_judge_test {
namespace {

// Each record is a pledge, by its place in the book; a message says the same.
class Book final : public Witness {
 public:
  using Witness::Witness;
  std::string add(witness::Pledge pledge) {
    pledges_.push_back(std::move(pledge));
    return std::to_string(pledges_.size() - 1);
  }
  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) into.push_back(pledges_[std::stoul(std::get<PutRecord>(write).key)]);
  }
  void told(const Bytes& message, witness::Pledges& into) const override {
    into.push_back(pledges_[std::stoul(message.str())]);
  }
  [[nodiscard]] std::uint8_t kind(const Bytes& /*message*/) const override { return 0; }
  [[nodiscard]] Bytes forge(Choices& /*choices*/, const Bytes& value) const override { return value; }
  [[nodiscard]] std::vector<codec::Sample> samples() const override { return {}; }

 private:
  witness::Pledges pledges_;
};

// Four nodes, of which three are a quorum.
struct Four {
  explicit Four(std::uint8_t phases = 1, std::uint8_t views = 1)
      : book({.order = witness::Order::certificates, .phases = phases, .views_in_a_row = views}) {
    for (std::uint64_t id = 1; id <= 4; ++id) members.members.push_back({NodeId(id), Role::voter, {}});
    restart(1);
  }
  void restart(std::uint64_t node) { judge.started(NodeId(node), {}, members); }
  void writes(std::uint64_t node, witness::Pledge pledge, bool durably = true) {
    const Write write = PutRecord{book.add(std::move(pledge)), {}};
    judge.wrote(NodeId(node), Ticket(++tickets), {&write, 1});
    if (durably) judge.durable(NodeId(node), Ticket(tickets));
  }
  void quorum_writes(const witness::Pledge& pledge) {
    for (std::uint64_t node = 1; node <= 3; ++node) writes(node, pledge);
  }
  void says(std::uint64_t node, witness::Pledge pledge) {
    judge.sends(NodeId(node), Bytes::copy(book.add(std::move(pledge))));
  }
  void commits(std::uint64_t view, std::uint64_t slot) {
    judge.committed({Epoch(view), Index(slot), EntryKind::noop, {}});
  }
  [[nodiscard]] std::string broken() const { return verdict.failure() ? verdict.failure()->property : ""; }

  Book book;
  Verdict verdict;
  CertificateJudge judge{book, verdict};
  Membership members;
  std::uint64_t tickets = 0;
};

witness::Endorsed endorsed(std::uint64_t view, std::uint64_t slot, const char* digest,
                           std::uint8_t phase = 0) {
  return {Epoch(view), phase, Index(slot), 1, digest};
}
witness::Promised left_for(std::uint64_t view) { return {Index(), {view, NodeId()}}; }

TEST(Certificates, ANodeEndorsesOneValueInASlotOfAView) {
  Four log;
  log.writes(1, witness::Endorsed{Epoch(1), 0, Index(1), 3, "a"});
  log.writes(1, endorsed(1, 4, "lost in a crash"), false);
  log.restart(1);
  log.writes(1, endorsed(1, 4, "b"));
  log.writes(2, endorsed(1, 3, "b"));
  log.writes(1, endorsed(2, 3, "b"));
  EXPECT_EQ(log.broken(), "");
  log.writes(1, endorsed(1, 3, "b"));
  EXPECT_EQ(log.broken(), "one endorsement");
}

TEST(Certificates, ANodeThatLostItsLogEndorsesNothing) {
  Four log;
  log.judge.forgot(NodeId(1));
  log.restart(1);
  log.quorum_writes(endorsed(1, 1, "a"));
  log.says(2, endorsed(1, 1, "a"));
  EXPECT_EQ(log.broken(), "");
  log.says(1, endorsed(1, 1, "a"));
  EXPECT_EQ(log.broken(), "forgotten votes");
}

TEST(Certificates, NothingNewIsEndorsedInAViewThatWasLeft) {
  Four log;
  log.writes(1, endorsed(1, 1, "a"));
  log.writes(1, left_for(2));
  log.writes(1, endorsed(1, 1, "a"));
  log.says(1, endorsed(1, 1, "a"));
  EXPECT_EQ(log.broken(), "");
  log.writes(1, endorsed(1, 2, "b"));
  EXPECT_EQ(log.broken(), "left view");
}

TEST(Certificates, OnlyWhatIsDurableIsTold) {
  for (const witness::Pledge& pledge : witness::Pledges{endorsed(1, 1, "a"), left_for(2)}) {
    Four log;
    log.writes(1, pledge);
    log.says(1, pledge);
    log.writes(2, pledge, false);
    EXPECT_EQ(log.broken(), "");
    log.says(2, pledge);
    EXPECT_EQ(log.broken(), "durable endorsement");
  }
}

TEST(Certificates, APhaseRestsOnAQuorumOfTheOneBefore) {
  Four log(2);
  log.quorum_writes(endorsed(1, 1, "a"));
  log.writes(1, endorsed(1, 1, "a", 1));
  EXPECT_EQ(log.broken(), "");
  log.writes(4, endorsed(1, 1, "b", 1));
  EXPECT_EQ(log.broken(), "certificate");
}

TEST(Certificates, ACommitRestsOnTheLastPhase) {
  Four log(2);
  for (const std::uint64_t slot : {1U, 2U}) log.quorum_writes(endorsed(2, slot, "a"));
  log.quorum_writes(endorsed(2, 1, "a", 1));
  log.commits(1, 1);
  EXPECT_EQ(log.broken(), "");
  for (const std::uint64_t node : {1U, 2U, 3U}) log.writes(node, endorsed(2, 2, "a", 1), node != 3);
  log.commits(2, 2);
  EXPECT_EQ(log.broken(), "certificate");
}

TEST(Certificates, ACommitRestsOnViewsInARow) {
  Four log(1, 3);
  for (const std::uint64_t view : {1U, 3U, 4U, 5U, 7U}) log.quorum_writes(endorsed(view, 0, "a"));
  log.commits(1, 1);
  log.commits(3, 2);
  EXPECT_EQ(log.broken(), "");
  log.commits(4, 3);
  EXPECT_EQ(log.broken(), "certificate");
}

}  // namespace
}  // namespace quorate::sim::certificate_judge_test
