// Whole runs among traitors.
#include "replog/byzantine/test_traitors.h"
#include "replog/pbft/liar.h"
#include "replog/pbft/pbft.h"

namespace quorate::pbft {
namespace {

const byzantine::Subject subject{
    make_pbft,
    make_liar,
    {{"interval", "4"}, {"window", "16"}, {"state_interval", "16"}, {"runs", "2"}, {"values", "3"}}};

class PbftTraitors : public testing::TestWithParam<int> {};

TEST_P(PbftTraitors, OfThemFDoNoHarm) {
  constexpr std::uint64_t per_case = 25;
  const auto all = static_cast<std::uint64_t>(GetParam());
  for (std::uint64_t seed = 0; seed < per_case; ++seed) {
    const std::string wrong = byzantine::judge(subject, seed, all, (all - 1) / 3);
    ASSERT_EQ(wrong, "") << "seed " << seed;
  }
}
INSTANTIATE_TEST_SUITE_P(Among, PbftTraitors, testing::Values(1, 4, 5, 6, 7));

// That the judges see it says that they would see it above.
TEST(PbftTraitorsTooMany, SplitTheLog) {
  for (const std::uint64_t all : {4, 7})
    EXPECT_THAT(byzantine::split(subject, all), testing::StartsWith("a split at ")) << all;
}

}  // namespace
}  // namespace quorate::pbft
