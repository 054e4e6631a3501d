#include "agreement/detector/detector.h"

#include <gmock/gmock.h>

#include "agreement/detector/measure.h"

namespace quorate::detector {
namespace {

const NodeId other(2);
constexpr Instant begin{1h};

Detector heard_every(Duration gap, Settings settings, int times) {
  Detector detector(settings, {other}, begin);
  for (int i = 1; i <= times; ++i) detector.heard(other, begin + gap * i);
  return detector;
}

TEST(Detector, SuspectsWhoIsSilentAndTrustsWhoSpeaksAgain) {
  for (const Kind kind : {Kind::fixed, Kind::adaptive, Kind::phi}) {
    Detector detector = heard_every(10ms, {.kind = kind}, 50);
    const Instant last = begin + 500ms;
    EXPECT_FALSE(detector.suspects(other, last + 10ms));
    EXPECT_TRUE(detector.suspects(other, last + 1s)) << "completeness";
    detector.heard(other, last + 1s);
    EXPECT_FALSE(detector.suspects(other, last + 1s));
    EXPECT_EQ(detector.mistakes(), 1U);
  }
}

// Chandra and Toueg, Figure 10: each mistake makes the time-out longer, so that they end.
TEST(Detector, AnAdaptiveOneErrsAboutANodeOnlySoOften) {
  const Detector fixed = heard_every(100ms, {.kind = Kind::fixed, .timeout = 40ms}, 50);
  const Detector adaptive = heard_every(100ms, {.kind = Kind::adaptive, .timeout = 40ms}, 50);
  EXPECT_EQ(fixed.mistakes(), 50U);
  EXPECT_EQ(adaptive.mistakes(), 2U);
}

TEST(Detector, PhiGrowsWithSilenceAndFitsTheLink) {
  const Detector quick = heard_every(10ms, {.kind = Kind::phi}, 100);
  EXPECT_LT(quick.phi(other, begin + 1s + 10ms), 1);
  EXPECT_GT(quick.phi(other, begin + 1s + 30ms), 8);
  const Detector slow = heard_every(100ms, {.kind = Kind::phi}, 100);
  EXPECT_LT(slow.phi(other, begin + 10s + 100ms), 1);
}

TEST(Detector, NamesAreReadOrRefusedWithThoseThereAre) {
  EXPECT_EQ(parse("phi"), Kind::phi);
  EXPECT_THAT(parse("fi").error(), testing::HasSubstr("fixed, adaptive or phi"));
}

// A longer time-out notices later, and errs less often.
TEST(Detector, WhatNoticesLaterErrsLess) {
  const auto rows = measure(1);
  const auto of = [&](const char* name) { return *std::ranges::find(rows, name, &Measured::detector); };
  EXPECT_LT(of("fixed, 20 ms").latest_ms, of("fixed, 160 ms").noticed_ms);
  EXPECT_GT(of("fixed, 20 ms").false_alarms, of("fixed, 160 ms").false_alarms);
  EXPECT_GT(of("phi, 1").false_alarms, of("phi, 16").false_alarms);
  EXPECT_LT(of("adaptive, 20 ms at first").false_alarms, of("fixed, 20 ms").false_alarms) << "it learns";
}

// Figure 3: one node's suspicion becomes everybody's; a suspicion of who speaks ends.
TEST(Gossip, SpreadsSuspicionsAndClearsTheTeller) {
  Gossip gossip;
  gossip.told(NodeId(3), {NodeId(2), NodeId(4)});
  EXPECT_TRUE(gossip.suspects(NodeId(2)));
  gossip.told(NodeId(4), {});
  EXPECT_FALSE(gossip.suspects(NodeId(4)));
  EXPECT_TRUE(gossip.suspects(NodeId(2)));
}

}  // namespace
}  // namespace quorate::detector
