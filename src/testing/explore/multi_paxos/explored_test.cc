#include "explore/multi_paxos/explored.h"

#include <gtest/gtest.h>

#include "explore/explorer.h"

namespace quorate::explore {
namespace {

Bounds slots_scope(std::uint64_t rounds, std::uint32_t commands, std::uint32_t crashes,
                   std::uint32_t timers) {
  Bounds bounds;
  bounds.terms = rounds;
  bounds.commands = commands;
  bounds.crashes = crashes;
  bounds.timers = timers;
  return bounds;
}

void holds(const Report& report, std::uint64_t states, std::uint32_t depth) {
  EXPECT_FALSE(report.violation) << report.violation->what;
  EXPECT_EQ(report.stopped, "");
  EXPECT_EQ(report.states, states);
  EXPECT_EQ(report.depth, depth);
}

TEST(Explore, MultiPaxosHoldsInAllStates) {
  holds(run<MultiPaxosSubject>(slots_scope(1, 1, 0, 1)), 5'065, 17);
  holds(run<MultiPaxosSubject>(slots_scope(2, 0, 0, 2)), 1'099, 11);
  Bounds taken_over = slots_scope(2, 1, 0, 2);
  taken_over.candidates = {1, 2};
  holds(run<MultiPaxosSubject>(taken_over), 65'618, 25);
}

struct Hasty : MultiPaxosSubject {  // promises and acceptances leave before they are durable
  static constexpr bool waits_for_disk = false;
};

TEST(Explore, AnAcceptorThatForgetsInACrashIsFoundWithItsShortestTrace) {
  const Report report = Explorer<Hasty>(slots_scope(1, 0, 1, 2)).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->what,
            "the leader of round 1 is node 1, and then the leader of round 1 is node 2");
  EXPECT_EQ(report.violation->trace.size(), 6U);
}

}  // namespace
}  // namespace quorate::explore
