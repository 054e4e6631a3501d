#include "replica/bft/council.h"

#include <gmock/gmock.h>

#include "models/log_time.h"

namespace quorate::replica {
namespace {

struct CouncilTest : ::testing::Test {
  CouncilTest() {
    for (std::uint64_t id = 1; id <= 4; ++id) four.members.push_back({NodeId(id), Role::voter, {}});
  }
  void read(std::uint64_t voter, std::uint64_t round, Duration elapsed) {
    council.hear(NodeId(voter), {Reading{round, elapsed}, {}}, four);
  }
  void see(std::uint64_t voter, std::uint64_t member, const std::string& key) {
    council.hear(NodeId(voter), {{}, {{member, key}}}, four);
  }
  Membership four;
  Council council;
};

TEST_F(CouncilTest, OneClockNeitherHastensNorStopsTime) {
  for (int again = 0; again < 5; ++again) read(1, 0, 1h);
  read(2, 0, 250ms);
  EXPECT_EQ(council.time, 0ms);
  read(3, 0, 260ms);
  EXPECT_EQ(council.time, 260ms);
  read(4, 0, 900ms);  // too late: it overlaps the round before
  read(1, 1, -1h);
  read(2, 1, 250ms);
  EXPECT_EQ(council.round, 1U);
  read(3, 1, 270ms);
  EXPECT_EQ(council.time, 510ms);
}

TEST_F(CouncilTest, AKeyIsFinalOnceTwoHaveSeenIt) {
  see(1, 2, "forged");
  see(1, 2, "forged");
  see(1, 9, "of no member");
  see(3, 2, "true");
  EXPECT_TRUE(council.keys.empty());
  see(4, 2, "true");
  see(1, 2, "forged");
  see(3, 2, "forged");
  EXPECT_THAT(council.keys, ::testing::ElementsAre(std::pair(2U, "true")));
  EXPECT_TRUE(council.keys_seen.empty());
}

TEST_F(CouncilTest, AVoterHasOneVoteInOneGeneration) {
  EXPECT_FALSE(council.carries(NodeId(1), "a", four));
  EXPECT_FALSE(council.carries(NodeId(1), "a", four));
  EXPECT_FALSE(council.carries(NodeId(1), "b", four));
  EXPECT_FALSE(council.carries(NodeId(2), "a", four));
  EXPECT_TRUE(council.carries(NodeId(3), "b", four));
  council.adjourn(four);
  EXPECT_FALSE(council.carries(NodeId(4), "b", four));
}

TEST(AgreedTime, ATickCountsOnceARoundWhateverItSays) {
  struct {
    Duration log_time{};
    std::uint64_t ticks = 0;
    models::ClockReading last_tick;
  } state;
  EXPECT_TRUE(models::advance(state, {{NodeId(1), 1, 0s}, 0}, 5s));
  EXPECT_FALSE(models::advance(state, {{NodeId(1), 1, 1s}, 1}, 5s));
  EXPECT_TRUE(models::advance(state, {{NodeId(1), 1, 2s}, 7}, 5250ms));
  EXPECT_EQ(state.log_time, 250ms);
}

}  // namespace
}  // namespace quorate::replica
