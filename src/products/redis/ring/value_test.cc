#include "redis/ring/value.h"

#include <gtest/gtest.h>

#include "redis/model/test_support.h"
#include "redis/ring/clock.h"
#include "redis/ring/commands.h"

namespace quorate::eventual {
namespace {

// One key at one member.
struct Copy {
  std::string say(const models::redis::Line& line) {
    const auto request = models::redis::request_of(line);
    Seen* const keys[] = {&seen};
    return execute(parse(request), {{}, static_cast<std::int64_t>(++author.time)}, keys, author);
  }
  void hear(const Copy& other) { merge(seen.value, value_in(row_of(other.seen.value)).value()); }

  Author author;
  Seen seen{};
};

struct Values : testing::Test {
  void meet() { a.hear(b), b.hear(a); }
  Copy a{{1, 0, 100}};
  Copy b{{2, 0, 200}};
};

TEST_F(Values, IncrementsAddUpAndADeleteTakesOnlyWhatItHasSeen) {
  a.say({"set", "k", "10"});
  a.say({"incrby", "k", "5"});
  meet();
  b.say({"incrbyfloat", "k", "0.5"});
  a.say({"decr", "k"});
  meet();
  EXPECT_EQ(a.say({"get", "k"}), "$4\r\n14.5\r\n");
  a.say({"del", "k"});
  b.say({"incrbyfloat", "k", "2"});
  meet();
  EXPECT_EQ(a.say({"get", "k"}), "$1\r\n2\r\n");
}

TEST_F(Values, AMemberThatIsAddedAgainOutlivesARemove) {
  a.say({"sadd", "k", "x", "y"});
  meet();
  EXPECT_EQ(a.say({"sadd", "k", "x"}), ":0\r\n");
  b.say({"srem", "k", "x", "y"});
  meet();
  EXPECT_EQ(b.say({"smembers", "k"}), "*1\r\n$1\r\nx\r\n");
}

TEST_F(Values, ALaterStringHasItsOwnTimeToLiveAndASeenOneLosesToAnyClock) {
  a.say({"set", "k", "earlier", "ex", "100"});
  b.say({"set", "k", "later"});
  meet();
  EXPECT_EQ(a.say({"ttl", "k"}), ":-1\r\n");
  a.say({"expire", "k", "50"});
  EXPECT_EQ(a.say({"ttl", "k"}), ":50\r\n");
  a.say({"set", "k", "last"});
  meet();
  EXPECT_EQ(b.say({"get", "k"}), "$4\r\nlast\r\n");
}

TEST_F(Values, MergeInAnyOrderAndStaySmall) {
  const std::vector<models::redis::Line> lines = {
      {"incr", "k"},           {"set", "k", "7"},   {"del", "k"},
      {"sadd", "k", "x"},      {"srem", "k", "x"},  {"hincrby", "k", "f", "2"},
      {"hset", "k", "f", "1"}, {"expire", "k", "1"}};
  Copy c{{3, 0, 300}};
  Copy* const all[] = {&a, &b, &c};
  Rng rng(1);
  for (int i = 0; i < 2000; ++i) {
    Copy& one = *all[rng.below(3)];
    rng.chance(0.7) ? void(one.say(lines[rng.below(lines.size())])) : one.hear(*all[rng.below(3)]);
    Copy left = a;
    Copy right = c;
    left.hear(b), left.hear(c), right.hear(b), right.hear(a), right.hear(b);
    ASSERT_EQ(left.seen.value, right.seen.value);
    ASSERT_LE(left.seen.value.size(), 3U * 6U);  // a cell of each writer in each slot, and a run in two
  }
}

TEST(HybridClock, FollowsOthersOnlyWithinItsDrift) {
  HybridClock clock(100us);
  clock.see(1050, 1000);
  clock.see(9000, 1000);
  EXPECT_EQ(clock.tick(1000), 1051U);
  EXPECT_EQ(clock.tick(500), 600U) << "its own clock was put right";
}

TEST(Value, AStringOrATimeToLiveHasNoName) {
  for (const Kind kind : {Kind::string, Kind::expiry}) {
    EXPECT_TRUE(value_in(row_of({Cell{.kind = kind, .serial = 1}})));
    EXPECT_FALSE(value_in(row_of({Cell{.kind = kind, .name = Bytes::literal("x"), .serial = 1}})));
  }
}

}  // namespace
}  // namespace quorate::eventual
