#include "zookeeper/api/load.h"

#include <gtest/gtest.h>

#include "zookeeper/api/testing/scripted.h"

namespace quorate::api::zookeeper {
namespace {

const Throttle::Clock::time_point some_time = Throttle::Clock::now();

int admitted(Throttle& throttle, int clients, int at, bool new_sessions = true) {
  int count = 0;
  while (clients-- > 0) count += throttle.admits(new_sessions, some_time + milliseconds(at)) ? 1 : 0;
  return count;
}

TEST(ZookeeperThrottle, AdmitsAsManyAsItHasTokens) {
  Throttle none({});
  EXPECT_EQ(admitted(none, 100, 0), 100);
  Throttle throttle({.tokens = 6,
                     .fill_time = milliseconds(100),
                     .fill_count = 3,
                     .new_session_weight = 3,
                     .renewed_session_weight = 2});
  EXPECT_EQ(admitted(throttle, 9, 0), 2);
  EXPECT_EQ(admitted(throttle, 9, 90), 0);
  EXPECT_EQ(admitted(throttle, 9, 110), 1);
  EXPECT_EQ(admitted(throttle, 9, 100'000, false), 3);
  EXPECT_EQ(throttle.deficits().most, 6);
}

TEST(ZookeeperThrottle, DropsMoreWhileItIsEmptyAndLessWhileItIsFull) {
  Throttle throttle({.tokens = 1,
                     .fill_time = milliseconds(1000),
                     .freeze_time = milliseconds(10),
                     .drop_increase = 0.5,
                     .drop_decrease = 0.25});
  EXPECT_EQ(admitted(throttle, 1, 0), 1);
  for (const int at : {20, 25}) admitted(throttle, 1, at);
  EXPECT_EQ(throttle.drop_probability(), 0.5);
  admitted(throttle, 1, 40);
  EXPECT_EQ(throttle.drop_probability(), 1);
  admitted(throttle, 1, 2000);
  EXPECT_EQ(throttle.drop_probability(), 0.75);
}

TEST(ZookeeperOutstanding, LargeRequestsAreBoundedTogether) {
  const Tuning tuning{.large_request = 10, .large_bytes = 30};
  Outstanding all(tuning);
  Held first = all.hold(20, false);
  EXPECT_FALSE(all.hold(11, false));
  const Held small = all.hold(10, true);
  EXPECT_EQ(all.syncs(), 1U);
  first.reset();
  EXPECT_TRUE(all.hold(30, false));
  EXPECT_EQ(all.rejected(), 1U);
}

TEST(ZookeeperOutstanding, BeyondTheLimitEachClientHasOneRequest) {
  testing::Served served({.tuning = {.outstanding = 2}});
  testing::WireClient greedy(served);
  testing::WireClient modest(served);
  greedy.open(7);
  modest.open(8);
  const auto send = [](testing::WireClient& client, int count) {
    std::string frames;
    jute::Writer out(frames);
    for (int xid = 1; xid <= count; ++xid) {
      out.int32(8);
      jute::write(out, znode::RequestHeader{xid, znode::OpCode::set_data});
    }
    client.raw().write(frames);
  };
  auto& proposed = served.node.proposed;
  send(greedy, 10);
  ASSERT_TRUE(served.until([&] { return !proposed.empty(); }));
  EXPECT_EQ(proposed.size(), 3U);
  send(modest, 2);
  ASSERT_TRUE(served.until([&] { return proposed.size() > 3; }));
  EXPECT_EQ(proposed.size(), 4U);
  for (int answered = 0; answered < 12; ++answered) {
    ASSERT_TRUE(served.until([&] { return !proposed.empty(); })) << answered;
    served.node.commit();
  }
}

TEST(ZookeeperCounts, TheEventsOfOneChangeAreOneTrigger) {
  Triggers triggers;
  for (const char* path : {"/a", "/a", "/a", "/b"}) triggers.note(5, path);
  triggers.note(6, "/b");
  const Summary all = triggers.all();
  EXPECT_EQ(std::tuple(all.count, all.sum, all.least, all.most), std::tuple(3U, 5., 1., 3.));
}

TEST(ZookeeperCounts, ChangesAndTimesBelongToTheRoleOfTheirMoment) {
  Leadership leadership;
  leadership.note(true, false, 0, some_time + milliseconds(100));
  leadership.note(false, false, 10, some_time + milliseconds(200));
  leadership.note(true, true, 10, some_time + milliseconds(230));
  EXPECT_EQ(leadership.led(15), 5U);
  leadership.note(true, false, 17, some_time + milliseconds(300));
  EXPECT_EQ(leadership.led(30), 7U);
  EXPECT_EQ(leadership.lookings, 2U);
  EXPECT_EQ(leadership.elections.count, 2U);
  EXPECT_EQ(leadership.won.sum, 30);
}

}  // namespace
}  // namespace quorate::api::zookeeper
