#include "sim/pool/run.h"

#include <gtest/gtest.h>

namespace quorate::sim::pool {
namespace {

TEST(PoolRun, SeedsPassAndMoveReplicas) {
  Result sum;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const Result result = run({}, seed);
    EXPECT_TRUE(result.ok()) << "seed " << seed << ": " << result.property << ": " << result.failure;
    sum.acknowledged += result.acknowledged;
    sum.erased += result.erased;
    sum.orphans += result.orphans;
  }
  EXPECT_GT(sum.acknowledged, 1000U);
  EXPECT_GT(sum.erased, 50U);
  EXPECT_GT(sum.orphans, 0U);
}

TEST(PoolRun, IsTheSameEachTime) { EXPECT_EQ(run({}, 3).hash, run({}, 3).hash); }

}  // namespace
}  // namespace quorate::sim::pool
