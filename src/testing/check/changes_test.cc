#include "check/changes.h"

#include <gtest/gtest.h>

#include "core/codec.h"

namespace quorate::check::changes_test {
namespace {

Membership of(std::initializer_list<std::uint64_t> ids) {
  Membership membership;
  for (const auto id : ids) membership.members.push_back({NodeId(id), Role::voter, {}});
  return membership;
}

class ChangesTest : public testing::Test {
 protected:
  ChangesTest() {
    EXPECT_FALSE(changes_.committed(Index(), Epoch(), of({1})));
    for (const std::uint64_t id : {1, 2})
      copies_.of(NodeId(id)).recovered({}, id == 1 ? of({1}) : of({}), {});
  }
  std::size_t ask(std::initializer_list<std::uint64_t> ids) { return changes_.asked(of(ids).members); }
  std::optional<std::string> commit(std::uint64_t index, std::initializer_list<std::uint64_t> ids) {
    return changes_.committed(Index(index), Epoch(1), of(ids));
  }
  // Of one that becomes two, in the log of the first.
  void append(std::uint64_t epoch, bool durable) {
    Membership joint = of({1, 2});
    joint.outgoing = {NodeId(1)};
    const Entry entry{Epoch(epoch), Index(1), EntryKind::membership, codec::encode(joint)};
    copies_.of(NodeId(1)).written(Ticket(1), {AppendEntries{{entry}}}, {Ballot{Epoch(epoch), NodeId(1)}, {}});
    if (durable) copies_.of(NodeId(1)).durable(Ticket(1));
  }
  LogCopies copies_;
  Changes changes_{copies_};
};

TEST_F(ChangesTest, AcceptsWhatIsCommittedWhenItIsTold) {
  const auto change = ask({1, 2});
  EXPECT_FALSE(commit(1, {1, 2}));
  EXPECT_FALSE(changes_.done(change));
  EXPECT_FALSE(changes_.done(ask({1, 2}))) << "it is in force already";
}

TEST_F(ChangesTest, FindsAChangeThatIsToldAndNowhere) { EXPECT_TRUE(changes_.done(ask({1, 2}))); }

TEST_F(ChangesTest, FindsAChangeThatIsToldByAnOldState) {
  (void)ask({1, 2});
  EXPECT_FALSE(commit(1, {1, 2}));
  EXPECT_TRUE(changes_.done(ask({1})));
}

TEST_F(ChangesTest, AcceptsWhatNobodyCanBeElectedWithout) {
  const auto change = ask({1, 2});
  append(1, true);
  EXPECT_FALSE(changes_.done(change));
  EXPECT_FALSE(commit(1, {1, 2}));
}

TEST_F(ChangesTest, FindsAChangeThatACrashWouldTakeAway) {
  const auto change = ask({1, 2});
  append(1, false);
  EXPECT_TRUE(changes_.done(change));
}

TEST_F(ChangesTest, FindsAToldChangeWhosePlaceAnotherTakes) {
  const auto change = ask({1, 2});
  (void)ask({1, 3});
  append(1, true);
  EXPECT_FALSE(changes_.done(change));
  EXPECT_TRUE(commit(1, {1, 3}));
}

TEST_F(ChangesTest, FindsAToldChangeBehindTheEndOfItsGeneration) {
  const auto change = ask({1, 2});
  append(1, true);
  EXPECT_FALSE(changes_.done(change));
  const LogCopies next;
  EXPECT_TRUE(changes_.next_generation(next));
}

TEST_F(ChangesTest, FindsAChangeThatIsToldByAGenerationThatIsOver) {
  const auto change = ask({1, 2});
  append(1, true);
  const LogCopies next;
  EXPECT_FALSE(changes_.next_generation(next));
  EXPECT_TRUE(changes_.done(change));
}

TEST_F(ChangesTest, FindsARefusedChangeThatHappens) {
  EXPECT_FALSE(changes_.refused(ask({1, 2})));
  EXPECT_TRUE(commit(1, {1, 2}));
}

TEST_F(ChangesTest, FindsAChangeThatHappenedAndIsRefused) {
  const auto change = ask({1, 2});
  EXPECT_FALSE(commit(1, {1, 2}));
  EXPECT_TRUE(changes_.refused(change));
}

TEST_F(ChangesTest, AcceptsThatAnotherAskedForTheSame) {
  const auto refused = ask({1, 2});
  (void)ask({1, 2});
  EXPECT_FALSE(changes_.refused(refused));
  EXPECT_FALSE(commit(1, {1, 2}));
}

}  // namespace
}  // namespace quorate::check::changes_test
