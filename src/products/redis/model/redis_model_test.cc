// What a comparison with Redis (tests/e2e/redis_sequences_test.py) can not see: time, steps, space and
// limits.
#include <map>
#include <set>

#include <gmock/gmock.h>

#include "core/rng.h"
#include "redis/model/decimal.h"
#include "redis/model/table.h"
#include "redis/model/test_support.h"

namespace quorate::models::redis {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

Line with_numbers(Line line, int from, int to) {
  for (int i = from; i < to; ++i) line.push_back(std::to_string(i));
  return line;
}

// The bulk strings of a reply, if they have no line ends.
std::vector<std::string> strings_in(std::string_view reply) {
  std::vector<std::string> all;
  for (bool wanted = false; !reply.empty(); reply.remove_prefix(reply.find('\n') + 1)) {
    if (wanted) all.emplace_back(reply.substr(0, reply.find('\r')));
    wanted = !wanted && reply.starts_with('$');
  }
  return all;
}

void sweep(TestModel& redis) {
  for (int i = 0; i < 1000 && redis.tick(25ms);) ++i;
}

TEST(RedisModel, ATimeToLiveStartsAtTheSecondTickAndEndsInLogTime) {
  TestModel redis;
  EXPECT_FALSE(redis.tick(1s));
  redis.say({"set", "k", "v", "px", "600"});
  EXPECT_TRUE(redis.tick(900ms));
  EXPECT_TRUE(redis.tick(900ms));
  EXPECT_EQ(redis.ask({"pttl", "k"}), ":600\r\n");
  EXPECT_FALSE(redis.tick(225ms)) << "nothing is due";
  EXPECT_TRUE(redis.tick(375ms));
  EXPECT_EQ(redis.ask({"pttl", "k"}), ":0\r\n");
  EXPECT_EQ(redis.ask({"pexpiretime", "k"}), ":1000600\r\n");
  EXPECT_TRUE(redis.tick(1ms));
  EXPECT_EQ(redis.ask({"exists", "k"}), ":0\r\n");
  EXPECT_EQ(redis.model.state().bytes, 0U);
  EXPECT_FALSE(redis.tick(1s));
}

TEST(RedisModel, ACostlyPatternIsRefused) {
  TestModel redis;
  redis.say({"set", std::string(100'000, 'a'), "v"});
  EXPECT_THAT(redis.ask({"keys", "*" + std::string(1000, 'a') + "b"}),
              StartsWith("-ERR the pattern takes too long"));
  EXPECT_EQ(redis.ask({"keys", "*aab"}), "*0\r\n");
}

TEST(RedisModel, KeysThatEndTogetherAreGoneAtOnceAndErasedBitByBit) {
  TestModel redis;
  for (int i = 0; i < 3000; ++i) redis.say({"set", std::to_string(i), "v", "px", "10"});
  redis.say({"set", "stays", "v"});
  for (int i = 0; i < 3; ++i) redis.tick(25ms);
  EXPECT_EQ(redis.ask({"dbsize"}), ":1001\r\n");
  EXPECT_THAT(strings_in(redis.ask({"keys", "*"})), testing::ElementsAre("stays"));
  EXPECT_EQ(redis.ask({"randomkey"}), "$5\r\nstays\r\n");
  for (int i = 0; i < 3000; i += 100) EXPECT_EQ(redis.say({"sadd", std::to_string(i), "m"}), ":1\r\n");
  sweep(redis);
  EXPECT_EQ(redis.ask({"dbsize"}), ":31\r\n");
}

TEST(RedisModel, RemovingALargeSetTakesNoSteps) {
  TestModel redis;
  redis.units = 100;
  redis.say(with_numbers({"sadd", "s"}, 0, 3000));
  EXPECT_GT(std::exchange(redis.pauses, 0), 30U);
  EXPECT_EQ(redis.say({"rename", "s", "t"}), "+OK\r\n");
  EXPECT_EQ(redis.say({"del", "t"}), ":1\r\n");
  EXPECT_EQ(redis.pauses, 0U);
  sweep(redis);
  EXPECT_EQ(redis.model.state().bytes, 0U);
}

TEST(RedisModel, ALongReadSeesTheStateAtItsBeginning) {
  TestModel redis;
  redis.say(with_numbers({"sadd", "s"}, 0, 1000));
  const Batch batch{{request_of({"smembers", "s"})}};
  EXPECT_TRUE(redis.model.read(batch, 100).ends.empty());
  const auto reading = redis.model.begin_reading(batch);
  EXPECT_FALSE(reading->go_on(100));
  redis.say({"flushall"});
  sweep(redis);
  EXPECT_EQ(strings_in(reading->go_on(Pace::unlimited).value().replies.view()).size(), 1000U);
}

TEST(RedisModel, AScanShowsEachKeyThatStaysOnce) {
  TestModel redis;
  redis.say(with_numbers({"mset"}, 0, 1000));
  std::multiset<std::string> seen;
  std::string cursor = "0";
  do {
    const auto page = strings_in(redis.ask({"scan", cursor, "match", "[0-9]*"}));
    cursor = page.front();
    seen.insert(page.begin() + 1, page.end());
    redis.say({"set", "new" + cursor, "v"});
  } while (cursor != "0");
  EXPECT_EQ(seen.size(), 500U);
  EXPECT_EQ(std::set(seen.begin(), seen.end()).size(), 500U);
}

TEST(RedisModel, RandomPicksReachEveryMemberAndPopEachOnce) {
  for (const int size : {5, 200}) {
    TestModel redis;
    redis.say(with_numbers({"sadd", "s"}, 0, size));
    std::map<std::string, int> picks;
    for (const auto& each : strings_in(redis.say({"srandmember", "s", std::to_string(-30 * size)})))
      ++picks[each];
    EXPECT_EQ(std::ssize(picks), size);
    for (const auto& [member, times] : picks) EXPECT_LT(times, 90) << member;
    for (const char* count : {"1", "3", "50", "1000"}) {
      for (const auto& each : strings_in(redis.say({"spop", "s", count}))) EXPECT_EQ(picks.erase(each), 1U);
    }
    EXPECT_TRUE(picks.empty());
    EXPECT_EQ(redis.ask({"exists", "s"}), ":0\r\n");
  }
}

TEST(RedisModel, WatchNoticesAKeyThatCameAndWentInAnyWay) {
  const std::vector<Line> ends = {{"del", "k"}, {"flushdb"}, {"pexpire", "k", "1"}, {"rename", "k", "l"}};
  for (const Line& end : ends) {
    TestModel redis;
    const auto watched = watched_in(Bytes::copy(redis.ask({"watch", "k"}))).value();
    redis.say({"set", "other", "v"});
    redis.say({"del", "other"});
    redis.say({"set", "k", "v"}, 1);
    redis.say({"del", "k"}, 1);
    EXPECT_EQ(redis.run(transaction_of({}, watched)), "*0\r\n");
    redis.say({"set", "k", "v"});
    redis.say(end);
    sweep(redis);
    EXPECT_EQ(redis.run(transaction_of({}, watched)), "*-1\r\n") << end.front();
  }
}

TEST(RedisModel, AFullKeyspaceTakesOnlyWhatMakesRoom) {
  TestModel redis;
  redis.quota = 1000;
  EXPECT_EQ(redis.say({"set", "k", std::string(1000, 'v')}), "+OK\r\n");
  EXPECT_THAT(redis.say({"sadd", "s", "m"}), StartsWith("-OOM"));
  EXPECT_THAT(redis.run(transaction_of({{"del", "k"}, {"incr", "n"}})), StartsWith("-EXECABORT"));
  EXPECT_EQ(redis.say({"del", "k"}), ":1\r\n");
  EXPECT_EQ(redis.say({"sadd", "s", "m"}), ":1\r\n");
}

TEST(RedisModel, ATransactionWritesAtMost128MiB) {
  TestModel redis;
  const std::string replies =
      redis.run(transaction_of(std::vector<Line>(130, {"setrange", "k", "1048575", "v"})));
  std::string expected = "*130\r\n";
  for (int i = 0; i < 130; ++i)
    expected += i < 128 ? ":1048576\r\n" : "-ERR the transaction has written 128 MiB, and writes no more\r\n";
  EXPECT_EQ(replies, expected);
}

TEST(RedisModel, RepliesAreBounded) {
  TestModel redis;
  redis.say({"setrange", "k", "1100000", "v"});
  EXPECT_THAT(redis.say({"setrange", "k", "1600000", "v"}), HasSubstr("max_request_bytes"));
  Line many(70, "k");
  many.front() = "mget";
  EXPECT_THAT(redis.ask(many), StartsWith("-ERR the reply would have more than 64 MiB"));
  const Batch two{{request_of({"get", "k"}), request_of({"del", "k"})}};
  EXPECT_EQ(decode_result(redis.apply(encode(two))).ends.size(), 1U);
  EXPECT_EQ(redis.ask({"exists", "k"}), ":1\r\n");
}

Line any_command(Rng& rng) {
  const Line vocabulary = {"a",   "b",  "c",  "0",  "1", "30",
                           "200", "-2", "px", "nx", "*", std::string(2100, 'x')};
  const auto key = [&] { return vocabulary[rng.below(3)]; };
  if (rng.chance(0.03)) return with_numbers({rng.chance(0.5) ? "sadd" : "hset", key()}, 0, 300);
  if (rng.chance(0.1)) return {"pexpire", key(), "60"};
  const Spec& spec = specs()[rng.below(specs().size())];
  Line line{std::string(spec.name), key()};
  while (std::ssize(line) < std::abs(spec.arity) || (spec.arity < 0 && rng.chance(0.4)))
    line.push_back(vocabulary[rng.below(vocabulary.size())]);
  if (spec.arity == 1 || spec.arity == -1) line.resize(1);
  return line;
}

TEST(RedisModel, PausesAndRestartsChangeNothingAndNoRowIsLeftBehind) {
  Rng rng(1);
  TestModel steady;
  TestModel troubled;
  troubled.units = 1;
  for (int i = 0; i < 5000; ++i) {
    const Line line = any_command(rng);
    const auto database = static_cast<std::uint8_t>(rng.below(2));
    ASSERT_EQ(steady.say(line, database), troubled.say(line, database)) << line.front();
    if (rng.chance(0.2)) {
      ASSERT_EQ(steady.tick(25ms), troubled.tick(25ms));
    }
    if (rng.chance(0.05)) troubled.model.open(*troubled.engine);
    ASSERT_EQ(steady.model.digest(), troubled.model.digest()) << line.front();
    if (i % 100 != 0) continue;
    ASSERT_EQ(storage::inspect(*steady.engine, *steady.model.inspection()), std::nullopt);
  }
  steady.say({"flushall"});
  sweep(steady);
  EXPECT_EQ(steady.model.state().bytes, 0U);
  for (const auto rows : {table::keys, table::members, table::starting, table::due, table::trash}) {
    const auto cursor = steady.engine->cursor(rows);
    cursor->seek("");
    EXPECT_FALSE(cursor->valid()) << static_cast<int>(rows);
  }
  steady.engine->put(table::keys, "stray", {});
  EXPECT_NE(storage::inspect(*steady.engine, *steady.model.inspection()), std::nullopt);
}

TEST(RedisDecimal, AddsExactly) {
  const auto sum = [](const char* a, const char* b) { return Decimal::of(a)->plus(*Decimal::of(b)); };
  EXPECT_EQ(sum("0.1", ".2"), "0.3");
  EXPECT_EQ(sum("5.0e3", "+2.0E2"), "5200");
  EXPECT_EQ(sum("-1000.1", "1e-99"), "-1000.1");
  EXPECT_EQ(sum("1", "-1."), "0");
  EXPECT_EQ(sum("0e999", "5e-18"), "0.00000000000000001");
  EXPECT_EQ(sum("9e19", "1e19"), std::nullopt);
  EXPECT_EQ(sum("1e30", "-1e30"), std::nullopt);
  for (const char* word : {"", ".", "1e", " 1", "1 ", "--1", "inf", "nan", "1,5"})
    EXPECT_FALSE(Decimal::of(word)) << word;
}

TEST(RedisGlob, ManyStarsTakeNoExponentialTime) {
  std::string pattern;
  for (int i = 0; i < 200; ++i) pattern += "a*";
  EXPECT_FALSE(matches(pattern + "b", std::string(1000, 'a')));
  EXPECT_TRUE(matches(pattern + "b", std::string(1000, 'a') + "b"));
}

}  // namespace
}  // namespace quorate::models::redis
