#include "explore/zab/explored.h"

#include <gtest/gtest.h>

#include "explore/explorer.h"

namespace quorate::explore {
namespace {

Bounds zab_scope(std::uint64_t epochs, std::uint32_t commands, std::uint32_t followed) {
  Bounds bounds;
  bounds.terms = epochs;
  bounds.commands = commands;
  bounds.crashes = 1;
  bounds.catch_ups = bounds.timers = followed;
  return bounds;
}

void holds(const Report& report, std::uint64_t states, std::uint32_t depth) {
  EXPECT_FALSE(report.violation) << report.violation->what;
  EXPECT_EQ(report.stopped, "");
  EXPECT_EQ(report.states, states);
  EXPECT_EQ(report.depth, depth);
}

TEST(Explore, ZabHoldsInAllStates) {
  holds(run<ZabSubject>(zab_scope(1, 1, 1)), 2'343, 23);
  holds(run<ZabSubject>(zab_scope(2, 0, 2)), 72'958, 38);
}

struct HastyZab : ZabSubject {  // promises and acknowledgements leave before they are durable
  static constexpr bool waits_for_disk = false;
};

TEST(Explore, APromiseForgottenInACrashIsFoundWithItsShortestTrace) {
  const Report report = Explorer<HastyZab>(zab_scope(1, 0, 2)).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->what,
            "the leader of epoch 1 is node 2, and then the leader of epoch 1 is node 3");
  EXPECT_EQ(report.violation->trace.size(), 10U);
}

}  // namespace
}  // namespace quorate::explore
