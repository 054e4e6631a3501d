// Whole runs of ZAB on a lossy network with crashes, judged by test::LogWorld.
//
//   ZAB_SEEDS=20000 zab_test --gtest_filter='ZabRandom*'     more seeds
//   ZAB_FIRST=17 ZAB_SEEDS=1 zab_test ...                    a single one
#include <cstdlib>

#include "replog/testing/log_runs.h"
#include "replog/zab/test_node.h"

namespace quorate::zab {
namespace {

std::uint64_t number_from(const char* variable, std::uint64_t usual) {
  const char* text = std::getenv(variable);
  return text == nullptr ? usual : std::strtoull(text, nullptr, 10);
}

template <class Run>
void each_seed(Run&& run) {
  const std::uint64_t first = number_from("ZAB_FIRST", 1);
  const std::uint64_t seeds = number_from("ZAB_SEEDS", 200);
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run(seed);
    if (testing::Test::HasFailure()) return;
  }
}

TEST(ZabRandom, SafeUnderFaultsAndLiveAfterThem) {
  each_seed([](std::uint64_t seed) {
    World world(seed, test::harsh, test::membership_of({1, 2, 3}), 8);
    test::run_under_faults(world);
  });
}

TEST(ZabRandom, MembershipChangesUnderFaults) {
  each_seed([](std::uint64_t seed) {
    World world(seed, test::mild, test::membership_of({1, 2, 3}), 8);
    test::run_membership_changes(world);
  });
}

}  // namespace
}  // namespace quorate::zab
