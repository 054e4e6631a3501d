#include <gmock/gmock.h>

#include "lab/papers/paper.h"
#include "registry/standalone.h"
#include "sim/arena/run.h"

namespace quorate::lab {
namespace {

std::vector<Figure> figures_of(const Paper& paper, const std::vector<std::string>& given = {}) {
  return paper.run(Values(paper, true, given));
}

Figure figure_named(const std::vector<Figure>& figures, std::string_view what) {
  const auto at = std::ranges::find(figures, what, &Figure::what);
  EXPECT_NE(at, figures.end()) << what;
  return at == figures.end() ? Figure{} : *at;
}

void expect_met(const Paper& paper, const std::vector<Figure>& figures) {
  EXPECT_FALSE(figures.empty());
  for (const Figure& each : figures) {
    EXPECT_TRUE(each.met() || !each.why.empty())
        << paper.name << ": " << each.what << ": " << each.theirs.value_or(0)
        << " was published, and we have " << each.ours;
  }
}

TEST(Papers, WhatWasPublishedIsFoundAgain) {
  for (const Paper& paper : papers()) expect_met(paper, figures_of(paper));
}

TEST(Papers, OtherSettingsMeetWhatWasPublishedForThem) {
  const std::vector<std::pair<Paper, std::vector<std::string>>> variants{
      {rumours(), {"response=blind", "stop=coin", "k=2"}},
      {split_votes(), {"nodes=7", "failed=3", "latency=0.1"}},
      {double_spend(), {"power=0.3", "depth=5", "trials=300"}},
      {stake_finality(), {"failed=0", "liars=3"}}};
  for (const auto& [paper, given] : variants) {
    const auto figures = figures_of(paper, given);
    expect_met(paper, figures);
    EXPECT_TRUE(std::ranges::any_of(figures, [](const Figure& each) { return each.theirs.has_value(); }))
        << paper.name;
  }
}

TEST(Papers, NoPublishedFigureStandsBesideOtherSettings) {
  const std::vector<std::pair<Paper, std::vector<std::string>>> variants{
      {elections(), {"timeout=100", "trials=20"}},
      {elections(), {"pre_vote=on", "trials=20"}},
      {leader_crash(), {"nodes=7", "range=50", "trials=100"}},
      {rumours(), {"sites=100"}},
      {rumours(), {"direction=pull", "k=1", "trials=2"}},
      {push(), {"direction=push_pull", "sites=64"}},
      {coins(), {"nodes=4", "trials=20"}},
      {ensemble_size(), {"bytes=10", "servers=3"}}};
  for (const auto& [paper, given] : variants) {
    for (const Figure& each : figures_of(paper, given))
      EXPECT_EQ(each.theirs, std::nullopt) << paper.name << ": " << each.what;
  }
}

TEST(Papers, TheFormulaBesideARaceGivesRosenfeldsFigures) {
  const auto figures = figures_of(double_spend(), {"trials=1"});
  EXPECT_NEAR(figure_named(figures, "race of nodes, 5 blocks deep").theirs.value_or(0), .00178, .5e-5);
  EXPECT_NEAR(figure_named(figures, "race of nodes, 6 blocks deep").theirs.value_or(0), .00059, .5e-5);
}

TEST(Papers, LifeguardRaisesFewerFalseAlarms) {
  const auto figures = figures_of(false_alarms());
  EXPECT_LT(figure_named(figures, "Lifeguard: false alarms").ours * 5,
            figure_named(figures, "SWIM: false alarms").ours);
}

TEST(Papers, BlocksBecomeFinalWhileLessThanAThirdIsAway) {
  EXPECT_GT(figure_named(figures_of(stake_finality(), {"failed=3"}), "3 failed: final blocks").ours, 0);
  EXPECT_GT(figure_named(figures_of(irreversibility(), {"failed=2"}), "2 failed: final blocks").ours, 0);
}

TEST(Papers, TheSameRunGivesTheSameFigures) {
  const auto first = figures_of(coins(), {"trials=20"});
  const auto again = figures_of(coins(), {"trials=20"});
  for (std::size_t i = 0; i < first.size(); ++i) EXPECT_EQ(first[i].ours, again[i].ours);
}

TEST(Values, TakeListsWithBlanksAndRefuseTheRest) {
  EXPECT_THAT(Values(rumours(), false, {"k = 1, 2e1\r"}).counts("k"), testing::ElementsAre(1, 20));
  for (const char* given :
       {"k=1,", "k=,1", "k=1.5", "k=1;2", "sites=5,6", "direction=up", "direction", "=", ""})
    EXPECT_THROW(Values(rumours(), false, {given}), BadSetting) << given;
}

// The savings of commit-costs count only if these variants are still correct.
TEST(Papers, BundledVotesSurviveAllFaults) {
  const Standalone& protocol = *registry::find_standalone("paxos_commit");
  sim::arena::Setup setup;
  setup.harms = sim::arena::borne_by(protocol);
  for (const char* votes : {"bundled", "faster"}) {
    setup.options["votes"] = votes;
    for (setup.seed = 1; setup.seed <= 200; ++setup.seed)
      ASSERT_EQ(sim::arena::run_seed(protocol, setup).failure, "") << votes << ", seed " << setup.seed;
  }
}

TEST(Figure, IsMetWithinItsToleranceOnBothSides) {
  EXPECT_TRUE((Figure{"", 10, 11, 1}).met());
  EXPECT_FALSE((Figure{"", 10, 12, 1}).met());
  EXPECT_FALSE((Figure{"", 10, 8, 1}).met());
  EXPECT_TRUE((Figure{"", 10, 8, 1, "", Figure::Kind::at_most}).met());
  EXPECT_TRUE((Figure{"", 10, 12, 1, "", Figure::Kind::at_least}).met());
  EXPECT_FALSE((Figure{"", 10, 8, 1, "", Figure::Kind::at_least}).met());
}

}  // namespace
}  // namespace quorate::lab
