#include "explore/paxos/explored.h"

#include <vector>

#include <gtest/gtest.h>

#include "explore/dead_messages.h"

namespace quorate::explore {
namespace {

Bounds scope(std::uint64_t terms, std::uint32_t commands, std::uint32_t crashes) {
  Bounds bounds;
  bounds.terms = terms;
  bounds.commands = commands;
  bounds.crashes = crashes;
  return bounds;
}

void exhausted(const Report& report, std::uint64_t states, std::uint32_t depth) {
  EXPECT_FALSE(report.violation) << report.violation->what;
  EXPECT_EQ(report.stopped, "");
  EXPECT_EQ(report.states, states);
  EXPECT_EQ(report.depth, depth);
}

TEST(Explore, PaxosHoldsInAllStates) { exhausted(run<PaxosSubject>(scope(1, 2, 0)), 187'363, 21); }

struct HastyPaxos : PaxosSubject {
  static constexpr bool waits_for_disk = false;
};

TEST(Explore, APromiseForgottenInACrashIsFoundWithItsShortestTrace) {
  const Report report = Explorer<HastyPaxos>(scope(1, 2, 1)).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->what, "the decision is v0, and then the decision is v1");
  const auto& trace = report.violation->trace;
  ASSERT_EQ(trace.size(), 10U);
  EXPECT_EQ(trace[0], "node 1 is asked to propose v0");
  EXPECT_TRUE(trace[3].ends_with("it crashes before anything of this is durable, and restarts")) << trace[3];
  EXPECT_EQ(trace[5], "node 3 is asked to propose v1");
}

struct JealousPaxos : PaxosSubject {  // judged by a property that does not hold
  static std::string shape(const Protocol& p) { return std::to_string(p.round()); }
  static std::optional<std::string> differ(const Protocol& a, const Protocol& b) {
    if (a.round() == 0 || b.round() == 0) return std::nullopt;
    return "two proposers";
  }
};

TEST(Explore, APropertyOfTwoNodesIsJudgedInEachState) {
  const Report report = Explorer<JealousPaxos>(scope(1, 2, 0)).run();
  ASSERT_TRUE(report.violation);
  EXPECT_EQ(report.violation->trace,
            (std::vector<std::string>{"node 1 is asked to propose v0", "node 2 is asked to propose v1"}));
}

TEST(Explore, MessagesOfPaxosThatAreTakenAwayHaveNoEffect) {
  const auto none = [](const auto&, const auto&) { return false; };
  DeadMessages<PaxosSubject>(scope(1, 2, 0), none).check();
  DeadMessages<PaxosSubject>(scope(1, 1, 1), none).check();
}

}  // namespace
}  // namespace quorate::explore
