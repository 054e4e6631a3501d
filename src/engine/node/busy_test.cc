#include "node/busy.h"

#include <gtest/gtest.h>

namespace quorate::node {
namespace {

constexpr Instant some_moment{1h};

TEST(Busy, SmallAndShortTurnsAreNotTold) {
  Busy busy;
  for (int turn = 0; turn < 100; ++turn) {
    EXPECT_EQ(busy.next_turn(some_moment + turn * 1s), std::nullopt);
    EXPECT_FALSE(busy.weigh(6U << 20U));
    EXPECT_EQ(busy.look(some_moment + turn * 1s), std::nullopt);
    EXPECT_EQ(busy.look(some_moment + turn * 1s + 19ms), std::nullopt);
    EXPECT_FALSE(busy.anybody(some_moment + turn * 1s));
  }
}

TEST(Busy, ManyBytesAreToldOnceATurnAndTheTrueTimeBehindIt) {
  Busy busy;
  EXPECT_TRUE(busy.weigh(30U << 20U));
  EXPECT_EQ(busy.look(some_moment), Excuse::longest);
  EXPECT_TRUE(busy.weigh(30U << 20U));
  EXPECT_EQ(busy.look(some_moment + 1ms), std::nullopt);
  EXPECT_EQ(busy.next_turn(some_moment + 501ms), 2500ms);
  EXPECT_EQ(busy.next_turn(some_moment + 502ms), std::nullopt);
  EXPECT_TRUE(busy.anybody(some_moment + 3s));
  EXPECT_FALSE(busy.anybody(some_moment + 3001ms));
}

TEST(Busy, ALongTurnIsTold) {
  Busy busy;
  EXPECT_EQ(busy.look(some_moment), std::nullopt);
  EXPECT_EQ(busy.look(some_moment + 20ms), Excuse::longest);
  EXPECT_EQ(busy.next_turn(some_moment + 3s), 1s);
}

TEST(Busy, APeersLastWordCounts) {
  Busy busy;
  busy.told(NodeId(2), Excuse::longest, some_moment);
  busy.told(NodeId(2), 1s, some_moment);
  EXPECT_FALSE(busy.is(NodeId(2), some_moment + 1s));
}

TEST(Busy, APeerIsBelievedForABoundedTimeAndWhileItIsConnected) {
  Busy busy;
  busy.told(NodeId(2), 24h, some_moment);
  EXPECT_TRUE(busy.is(NodeId(2), some_moment + 4s));
  EXPECT_TRUE(busy.anybody(some_moment + 4s));
  EXPECT_FALSE(busy.is(NodeId(3), some_moment));
  EXPECT_FALSE(busy.is(NodeId(2), some_moment + Excuse::longest));
  busy.gone(NodeId(2));
  EXPECT_FALSE(busy.anybody(some_moment));
}

}  // namespace
}  // namespace quorate::node
