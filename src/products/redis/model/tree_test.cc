#include "redis/model/tree.h"

#include <gtest/gtest.h>

#include "redis/model/execution.h"
#include "redis/model/test_support.h"

namespace quorate::models::redis {
namespace {

struct Trees : testing::Test {
  Tree open() { return {store, store.open(0, "k"), Type::list}; }
  std::uint64_t work_of(const Line& line) {
    const Batch batch{{request_of(line)}};
    pace.refill(1'000'000'000);
    Execution execution(store, batch);
    EXPECT_TRUE(execution.go_on());
    EXPECT_FALSE(execution.take_result().replies.view().starts_with('-')) << line[0];
    return 1'000'000'000 - pace.left();
  }

  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  storage::Transaction txn{*engine};
  State state = load_state(*engine);
  Pace pace;
  Store store{txn, &txn, state, pace};
};

// Long keys make the tree deep.
TEST_F(Trees, RanksAndKeysAgreeWithASortedVectorWhileItGrowsAndShrinks) {
  Rng rng(1);
  std::vector<std::string> expected;
  for (int round = 0; round < 60; ++round) {
    Tree tree = open();
    for (int i = 0; i < 30; ++i) {
      const std::string key = std::to_string(rng.below(100'000)) + std::string(rng.below(600), 'k');
      const auto place = std::ranges::lower_bound(expected, key);
      const auto rank = static_cast<std::uint64_t>(place - expected.begin());
      ASSERT_EQ(tree.rank_of(key), rank);
      if (rng.chance(round < 30 ? 0.9 : 0.2)) {
        tree.insert(rank, key, "v");
        expected.insert(place, key);
      } else if (rank < expected.size()) {
        expected.erase(place, place + std::ssize(tree.erase(rank, 3)));
      }
    }
    tree.save();
    Tree again = open();
    ASSERT_EQ(again.size(), expected.size());
    TreeWalk walk(again, 0, again.size(), true);
    for (std::size_t i = expected.size(); i-- != 0;) ASSERT_EQ(walk.next()->key, expected[i]);
  }
}

TEST_F(Trees, ACommandOnALargeCollectionCostsWhatItsAnswerCosts) {
  Line list{"rpush", "l"};
  Line sorted{"zadd", "z"};
  for (int i = 0; i < 6000; ++i) {
    list.push_back(std::to_string(i));
    sorted.insert(sorted.end(), 2, std::to_string(i));
  }
  work_of(list);
  work_of(sorted);
  for (const Line& line :
       {Line{"lindex", "l", "3000"}, Line{"lrange", "l", "3000", "3009"}, Line{"lpush", "l", "x"},
        Line{"ltrim", "l", "5", "-5"}, Line{"zrank", "z", "3000"}, Line{"zcount", "z", "10", "5000"},
        Line{"zrange", "z", "0", "+inf", "byscore", "limit", "3000", "5"}, Line{"zadd", "z", "7", "3000"},
        Line{"zpopmax", "z"}, Line{"del", "l", "z"}})
    EXPECT_LT(work_of(line), 60U) << line[0];
}

TEST(RedisHyperLogLog, IsWithinThreePercent) {
  TestModel redis;
  int added = 0;
  for (const int count : {100, 3000, 60'000}) {
    Line line{"pfadd", "k"};
    while (added < count) line.push_back(std::to_string(added++));
    redis.say(line);
    EXPECT_NEAR(std::stod(redis.ask({"pfcount", "k"}).substr(1)), count, 0.03 * count);
  }
}

}  // namespace
}  // namespace quorate::models::redis
