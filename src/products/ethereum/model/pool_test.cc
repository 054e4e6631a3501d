#include "ethereum/model/pool.h"

#include <gtest/gtest.h>

#include "ethereum/model/test_support.h"

namespace quorate::models::ethereum::testing {
namespace {

class PoolTest : public ::testing::Test {
 protected:
  using Names = std::vector<std::string>;
  using Tidings = std::vector<std::pair<std::string, Refusal>>;

  // "a3" is the transaction of sender a with nonce 3.
  Refusal add(const std::string& name, std::uint64_t fee = 100) {
    return pool_.add({.nonce = static_cast<std::uint64_t>(name[1] - '0'),
                      .tip = fee,
                      .fee_cap = fee,
                      .gas = 10,
                      .raw = Bytes::copy(name),
                      .hash = Hash::of(name),
                      .sender = Address::of(name.substr(0, 1))},
                     0);
  }
  Names offer(std::uint64_t gas = 1000) {
    Names names;
    for (const Transaction* each : pool_.offer(gas, 100, 1000)) names.push_back(each->raw.str());
    return names;
  }

  Tidings told_;
  Pool pool_{{.transactions = 4},
             [this](const Hash& hash, Refusal why) { told_.emplace_back(hash.word().trimmed(), why); }};
};

TEST_F(PoolTest, ALaterNonceWaitsForTheEarlierHereOrInABlock) {
  for (const char* name : {"a1", "b2"}) ASSERT_EQ(add(name), Refusal::none);
  EXPECT_EQ(offer(), Names{});
  ASSERT_EQ(add("a0"), Refusal::none);
  pool_.advance(Address::of("b"), 2);
  EXPECT_EQ(offer(), (Names{"a0", "a1", "b2"}));
  pool_.advance(Address::of("a"), 2);
  EXPECT_EQ(offer(), Names{"b2"});
  EXPECT_FALSE(pool_.has(Address::of("a")));
}

TEST_F(PoolTest, AReplacementPaysATenthMoreAndComesInTime) {
  ASSERT_EQ(add("a0"), Refusal::none);
  EXPECT_EQ(add("a0 cheap", 109), Refusal::underpriced);
  EXPECT_EQ(add("a0 dear", 110), Refusal::none);
  EXPECT_EQ(told_, (Tidings{{"a0", Refusal::replaced}}));
  EXPECT_EQ(offer(), Names{"a0 dear"});
  EXPECT_EQ(add("a0 late", 500), Refusal::already_offered);
}

TEST_F(PoolTest, OnlyThoseThatWaitMakeRoom) {
  for (const char* name : {"a0", "b5", "c5", "a1", "d0", "e0"}) ASSERT_EQ(add(name), Refusal::none);
  EXPECT_EQ(told_, (Tidings{{"b5", Refusal::pool_full}, {"c5", Refusal::pool_full}}));
  EXPECT_EQ(add("f0"), Refusal::pool_full);
}

TEST_F(PoolTest, ThoseBehindADroppedOneWaitAgain) {
  for (const char* name : {"a0", "a1", "a2"}) ASSERT_EQ(add(name), Refusal::none);
  pool_.drop(Hash::of("a1"), Refusal::insufficient_funds);
  EXPECT_EQ(told_, (Tidings{{"a1", Refusal::insufficient_funds}, {"a2", Refusal::nonce_too_high}}));
  EXPECT_EQ(offer(), Names{"a0"});
  EXPECT_EQ(pool_.waiting(), 1);
  EXPECT_EQ(pool_.next_free_nonce(Address::of("a"), 0), 1);
}

TEST_F(PoolTest, SendersTakeTurns) {
  for (const char* name : {"a0", "a1", "a2", "b0"}) ASSERT_EQ(add(name), Refusal::none);
  EXPECT_EQ(offer(20), (Names{"a0", "a1"}));
  pool_.advance(Address::of("a"), 2);
  EXPECT_EQ(offer(20), (Names{"b0", "a2"}));
}

}  // namespace
}  // namespace quorate::models::ethereum::testing
