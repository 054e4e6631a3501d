#include <gmock/gmock.h>

#include "lab/papers/paper.h"
#include "registry/standalone.h"
#include "sim/arena/run.h"

namespace quorate::lab {
namespace {

Values quick(const Paper& paper) {
  Values values;
  for (const Parameter& each : paper.parameters) values.set(each.name, each.quick);
  return values;
}

TEST(Papers, WhatWasPublishedIsFoundAgain) {
  for (const Paper& paper : papers()) {
    const auto figures = paper.run(quick(paper));
    EXPECT_FALSE(figures.empty());
    for (const Figure& each : figures) {
      EXPECT_TRUE(each.met() || !each.why.empty()) << paper.name << ": " << each.what << ": " << each.theirs
                                                   << " was published, and we have " << each.ours;
    }
  }
}

TEST(Papers, TheSameRunGivesTheSameFigures) {
  const Paper paper = coins();
  const auto first = paper.run(quick(paper));
  const auto again = paper.run(quick(paper));
  for (std::size_t i = 0; i < first.size(); ++i) EXPECT_EQ(first[i].ours, again[i].ours);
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
