#include "redis/ring/ring.h"

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace quorate::eventual {
namespace {

Charter charter_of(std::uint64_t members, std::uint64_t zones) {
  Charter charter{.version = 1, .next = {3}};
  for (std::uint64_t id = 1; id <= members; ++id)
    charter = amended(charter, Join{{NodeId(id), std::to_string(id % zones)}});
  return amended(charter, Arrive{charter.version});
}

TEST(Ring, SpreadsOverZonesAndMembers) {
  std::map<NodeId, int> shares;
  for (const Range& range : ring_of(charter_of(9, 3))) {
    std::set<std::uint64_t> zones;
    for (const NodeId owner : range.owners) zones.insert(owner.value % 3), ++shares[owner];
    EXPECT_EQ(zones.size(), 3U);
    EXPECT_EQ(range.substitutes.size(), 6U);
  }
  for (const auto& [member, share] : shares) EXPECT_NEAR(share, 85, 30);
}

TEST(Ring, MovesRangesOnlyToWhoJoins) {
  const Charter joining = amended(charter_of(5, 1), Join{{NodeId(6), "0"}});
  int moved = 0;
  for (const Range& range : ring_of(joining)) {
    EXPECT_FALSE(among(range.owners, NodeId(6)));
    EXPECT_EQ(range.holders.size(), among(range.holders, NodeId(6)) ? 4U : 3U);
    moved += range.holders.size() == 4 ? 1 : 0;
  }
  EXPECT_NEAR(moved, 128, 40);
  EXPECT_EQ(amended(joining, Arrive{joining.version - 1}), joining);
}

TEST(Charter, KeepsItsLastMemberAndTakesNoFormerOneBack) {
  const Charter one = amended(charter_of(2, 1), Drop{NodeId(2)});
  EXPECT_TRUE(one.had(NodeId(2)));
  for (const Amendment& late :
       {Amendment(Join{{NodeId(2)}}), Amendment(Leave{NodeId(1)}), Amendment(Drop{NodeId(1)})})
    EXPECT_EQ(amended(one, late), one);
}

}  // namespace
}  // namespace quorate::eventual
