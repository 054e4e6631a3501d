#include "check/stream_order.h"

#include <gtest/gtest.h>

namespace quorate::check::stream_order_test {
namespace {

class StreamOrderTest : public testing::Test {
 protected:
  StreamOrderTest() {
    order_.given(1, 10);
    order_.given(1, 11);
    order_.given(2, 12);
  }
  StreamOrder order_;
};

TEST_F(StreamOrderTest, AcceptsAnyOrderBetweenStreams) {
  EXPECT_FALSE(order_.executed(2, 12));
  EXPECT_FALSE(order_.executed(1, 10));
  EXPECT_FALSE(order_.executed(1, 11));
  EXPECT_FALSE(order_.answered(2, 12));
  EXPECT_FALSE(order_.answered(1, 10));
  EXPECT_FALSE(order_.answered(1, 11));
}

TEST_F(StreamOrderTest, FindsACommandThatPassesAnAwaitedOne) { EXPECT_TRUE(order_.executed(1, 11)); }

TEST_F(StreamOrderTest, FindsAnAnswerThatPassesAnAwaitedOne) { EXPECT_TRUE(order_.answered(1, 11)); }

TEST_F(StreamOrderTest, LetsWhatWasGivenUpBeMissingAndNotComeLate) {
  order_.given_up(1, 10);
  EXPECT_FALSE(order_.executed(1, 11));
  EXPECT_TRUE(order_.executed(1, 10));
}

}  // namespace
}  // namespace quorate::check::stream_order_test
