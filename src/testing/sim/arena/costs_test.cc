// What the papers say of messages and delays, on the real code.
#include "sim/arena/costs.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "registry/standalone.h"

namespace quorate::sim::arena {
namespace {

const Standalone& pbft = *registry::find_standalone("pbft");
const Standalone& hotstuff = *registry::find_standalone("hotstuff");

// Castro, Liskov (1999), figure 1: request, pre-prepare, prepare, commit, reply.
TEST(Costs, PbftTakesFiveDelaysAndTheSquareOfTheNodes) {
  EXPECT_EQ(costs_of_a_command(pbft, 4).messages, 24U);
  for (const std::uint32_t n : {4U, 7U, 16U}) {
    const Costs costs = costs_of_a_command(pbft, n);
    EXPECT_EQ(costs.delays, 5U);
    EXPECT_EQ(costs.messages, (n - 1) + (n - 1) * (n - 1) + n * (n - 1));
  }
}

// Yin et al. (2019), §5: three blocks, a vote of each replica for each, and the last certificate.
TEST(Costs, HotStuffTakesOneMessageToEachAndOneFromEachInAPhase) {
  for (const std::uint32_t n : {4U, 7U, 16U, 31U}) {
    const Costs costs = costs_of_a_command(hotstuff, n);
    EXPECT_EQ(costs.delays, 9U);
    EXPECT_EQ(costs.of_kind.at("Proposal"), 3 * (n - 1));
    EXPECT_LE(costs.of_kind.at("Vote"), 3 * n);
    EXPECT_EQ(costs.messages, costs.of_kind.at("Proposal") + costs.of_kind.at("Vote") + (n - 1));
  }
}

// A request is signed once and verified by the leader. A vote is verified only where a quorum needs it.
TEST(Costs, EachSignatureIsMadeOnceAndVerifiedOnceByAReplica) {
  for (const std::uint32_t n : {4U, 7U, 16U, 31U}) {
    const std::uint32_t quorum = n - ((n - 1) / 3);
    const Costs square = costs_of_a_command(pbft, n);
    EXPECT_EQ(square.signatures, 1 + n);
    EXPECT_EQ(square.verifications, 1 + (n * (quorum - 1)));
    const Costs linear = costs_of_a_command(hotstuff, n);
    EXPECT_EQ(linear.signatures, 1 + (3 * n));
    EXPECT_LE(linear.verifications, 1 + (3 * n * quorum));
  }
}

TEST(Costs, AnIdleClusterSignsNothingAndSendsOnlyItsStatus) {
  for (const Standalone* protocol : {&pbft, &hotstuff}) {
    const Costs costs = costs_of_idling(*protocol, 4);
    EXPECT_EQ(costs.signatures + costs.verifications + costs.messages, 0U) << protocol->name;
  }
}

// Prints the tables of the protocols' READMEs.
TEST(Costs, CommandsUnderLoadShareTheirVotes) {
  constexpr std::uint32_t commands = 128;
  const auto row = [](const Costs& costs, double of) {
    return fmt::format("{:.4g} / {:.3g} / {:.4g}", static_cast<double>(costs.messages) / of,
                       static_cast<double>(costs.signatures) / of,
                       static_cast<double>(costs.verifications) / of);
  };
  for (const Standalone* protocol : {&pbft, &hotstuff}) {
    fmt::print("{}, messages / signatures / verifications: alone | under load | with a new leader\n",
               protocol->name);
    for (const std::uint32_t n : {4U, 7U, 16U, 31U}) {
      const Costs alone = costs_of_a_command(*protocol, n);
      const Costs loaded = costs_under_load(*protocol, n, commands, 8);
      EXPECT_LT(loaded.messages, alone.messages * commands / 5);
      EXPECT_LT(loaded.verifications, alone.verifications * commands / 2);
      fmt::print("| {} | {} | {} | {} |\n", n, row(alone, 1), row(loaded, commands),
                 row(costs_of_a_new_leader(*protocol, n), 1));
    }
  }
}

TEST(Costs, ANewLeaderCostsHotStuffNoMoreThanAPhaseForEachNode) {
  for (const std::uint32_t n : {4U, 7U, 16U, 31U}) {
    const Costs costs = costs_of_a_new_leader(hotstuff, n);
    EXPECT_NE(costs.delays, 0U);
    EXPECT_LE(costs.of_kind.at("NewView"), n);
    EXPECT_LE(costs.messages, 12 * n);
  }
  const Costs square = costs_of_a_new_leader(pbft, 16);
  EXPECT_GE(square.of_kind.at("ViewChange"), 15U * 14U);
}

}  // namespace
}  // namespace quorate::sim::arena
