#include "sim/judges/snapshot_judge.h"

#include <gtest/gtest.h>

namespace quorate::sim {
namespace {

TEST(SnapshotJudge, WantsTheEpochAndTheMembersOfTheLogThere) {
  const Membership one{{{NodeId(1), Role::voter, {}}}, {}, {}};
  const Membership other{{{NodeId(2), Role::voter, {}}}, {}, {}};
  SnapshotJudge judge;
  judge.changed(Index(), one);
  for (std::uint64_t i = 1; i <= 4; ++i)
    judge.committed({Epoch(i < 3 ? 1 : 5), Index(i), EntryKind::payload, {}});
  judge.changed(Index(4), other);
  const auto wrong = [&](std::uint64_t index, std::uint64_t epoch, const Membership& members) {
    return judge.recorded(NodeId(1), {Index(index), Epoch(epoch), members, {}}, true).has_value();
  };
  EXPECT_FALSE(wrong(2, 1, one));
  EXPECT_FALSE(wrong(3, 5, one));
  EXPECT_FALSE(wrong(4, 5, other));
  EXPECT_TRUE(wrong(2, 5, one));
  EXPECT_TRUE(wrong(3, 5, other));
  EXPECT_TRUE(wrong(4, 5, one));
  judge.log_given_up();
  EXPECT_FALSE(wrong(3, 5, other));
  EXPECT_TRUE(wrong(4, 5, one));
}

}  // namespace
}  // namespace quorate::sim
