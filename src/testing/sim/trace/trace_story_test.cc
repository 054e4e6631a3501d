#include "sim/trace/trace_story.h"

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/registry.h"
#include "registry/standalone.h"
#include "sim/arena/run.h"
#include "sim/arena/shrink.h"
#include "sim/run.h"
#include "sim/trace/readable.h"
#include "sim/trace/trace_reader.h"

namespace quorate::sim {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

// Three phases, parted: the two sides decide differently.
arena::Setup parted() {
  arena::Setup setup;
  setup.seed = 1872;
  setup.harms = {FaultKind::partition};
  return setup;
}
const Standalone& three_phase() { return *registry::find_standalone("three_phase"); }

TEST(TraceStory, ALogsRunIsDrawnWithItsCommandsInWords) {
  Options options;
  options.protocol = **registry::find("raft");
  options.faults = {};
  options.nodes = 3;
  std::string trace;
  ASSERT_TRUE(run_seed(options, 1, &trace).ok);
  const Story story = story_of(trace, 40);
  EXPECT_EQ(story.cast.size(), 3U);
  EXPECT_EQ(story.happenings.size(), 40U);
  const std::string drawn = draw_lanes(story_of(trace, 200));
  EXPECT_THAT(drawn, HasSubstr("RequestVote term=1"));
  EXPECT_THAT(drawn, HasSubstr("●"));
  EXPECT_THAT(drawn, HasSubstr("append "));
}

TEST(TraceStory, OfAViolationTheEndIsDrawn) {
  Trace trace;
  ASSERT_FALSE(run_seed(three_phase(), parted(), &trace).ok());
  const Story story = story_of(trace.finish(), 10);
  ASSERT_EQ(story.happenings.size(), 10U);
  EXPECT_THAT(story.happenings.back().text, HasSubstr("FAILED atomicity"));
}

TEST(TraceStory, ATraceTellsStatesAndLinksWhereTheyChange) {
  Trace trace;
  arena::Setup setup = parted();
  setup.seed = 2;  // whose partition ends
  ASSERT_TRUE(run_seed(three_phase(), setup, &trace).ok());
  std::size_t cuts = 0;
  std::vector<std::string> states;
  EXPECT_TRUE(read_trace(trace.finish(), [&](const TraceLine& line) {
    cuts += line.event == "links" ? 1U : 0U;
    if (line.event == "state") states.push_back(std::to_string(line.node.value));
  }));
  EXPECT_GE(cuts, 2U);
  EXPECT_THAT(states, Contains("1"));
}

TEST(TraceStory, WhatIsNoTraceIsToldAsSuch) {
  const auto nothing = [](const TraceLine& /*line*/) {};
  EXPECT_FALSE(read_trace("", nothing));
  EXPECT_FALSE(read_trace("{}", nothing));
  EXPECT_FALSE(read_trace(R"([{"event":"send"}])", nothing));
  EXPECT_FALSE(read_trace(R"([{"t":1,"event":"send","node":1}])", nothing));
  EXPECT_TRUE(read_trace("[]", nothing));
}

TEST(Readable, TextsStayAndHashesAreShort) {
  EXPECT_EQ(readable("lie 1"), "lie 1");
  EXPECT_EQ(readable("656926157194428164.4411315982382459461"), "6569..");
  EXPECT_EQ(readable(std::string("\x0c\xbc\x02\x62\x28\x80\xe6\xae", 8)), "0cbc..");
}

TEST(ArenaShrink, WhatIsNotNeededIsLeftOut) {
  arena::Setup setup = parted();
  setup.harms = {FaultKind::partition, FaultKind::drift};
  while (run_seed(three_phase(), setup).ok()) ++setup.seed;
  const arena::Setup least = arena::shrink(three_phase(), setup);
  EXPECT_FALSE(run_seed(three_phase(), least).ok());
  EXPECT_EQ(least.seed, setup.seed);
  EXPECT_TRUE(least.harms.has(FaultKind::partition));  // without it nothing is violated
  EXPECT_NE(least.nodes, 0U);
}

}  // namespace
}  // namespace quorate::sim
