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
    sum.doubted += result.doubted;
    sum.owed += result.owed;
    sum.epochs += result.epochs;
    for (const FaultKind kind : result.struck.kinds()) sum.struck.add(kind);
  }
  EXPECT_GT(sum.acknowledged, 1000U);
  EXPECT_GT(sum.erased, 50U);
  EXPECT_GT(sum.doubted, 10U);
  EXPECT_GT(sum.owed, 100U);
  EXPECT_GT(sum.orphans, 0U);
  EXPECT_GT(sum.epochs, 100U) << "the judges of protocols have seen them";
  EXPECT_GT(sum.struck.kinds().size(), 30U);
}

TEST(PoolRun, ShardsAndTheirLeadersComeToBeEvenBesideGateways) {
  Options options;
  options.keyspaces = 1;
  options.shards = 12;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const Result result = run(options, seed);
    EXPECT_TRUE(result.ok()) << "seed " << seed << ": " << result.property << ": " << result.failure;
    EXPECT_NE(result.shares, "");
  }
}

TEST(PoolRun, IsTheSameEachTime) { EXPECT_EQ(run({}, 3).hash, run({}, 3).hash); }

}  // namespace
}  // namespace quorate::sim::pool
