// Whole runs among traitors.
#include "replog/byzantine/test_traitors.h"
#include "replog/hotstuff/hotstuff.h"
#include "replog/hotstuff/liar.h"

namespace quorate::hotstuff {
namespace {

const byzantine::Subject subject{
    make_hotstuff, make_liar, {{"turn", "4"}, {"state_interval", "16"}, {"values", "3"}}};

class HotStuffTraitors : public testing::TestWithParam<int> {};

TEST_P(HotStuffTraitors, OfThemFDoNoHarm) {
  constexpr std::uint64_t per_case = 25;
  const auto all = static_cast<std::uint64_t>(GetParam());
  for (std::uint64_t seed = 0; seed < per_case; ++seed) {
    const std::string wrong = byzantine::judge(subject, seed, all, (all - 1) / 3);
    ASSERT_EQ(wrong, "") << "seed " << seed;
  }
}
INSTANTIATE_TEST_SUITE_P(Among, HotStuffTraitors, testing::Values(1, 4, 5, 6, 7));

// That the judges see it says that they would see it above.
TEST(HotStuffTraitorsTooMany, SplitTheLog) {
  for (const std::uint64_t all : {4, 7})
    EXPECT_THAT(byzantine::split(subject, all), testing::StartsWith("a split at ")) << all;
}

}  // namespace
}  // namespace quorate::hotstuff
