#include "sim/ring/run.h"

#include <cstdlib>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/ring/scene.h"

namespace quorate::sim::ring {
namespace {

using ::testing::StartsWith;

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* given = std::getenv(name);
  return given == nullptr ? otherwise : std::strtoull(given, nullptr, 10);
}

// QUORATE_SEED and QUORATE_SEEDS choose others. A single one tells its story.
TEST(Ring, BearsAllFaults) {
  const std::uint64_t first = from_environment("QUORATE_SEED", 1);
  const std::uint64_t count = from_environment("QUORATE_SEEDS", 40);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    const Result result =
        count == 1 ? run(seed, [](const std::string& line) { fmt::print("{}\n", line); }) : run(seed);
    ASSERT_EQ(result.failure, "") << "QUORATE_SEEDS=1 QUORATE_SEED=" << seed;
    EXPECT_GT(result.acknowledged, 20U);
  }
}

struct Trial : Scene {
  explicit Trial(const Plot& its = {.round_time = {}}) : Scene(its, Rng(1)) { run_for(3s); }
  Resident& at(std::size_t n) { return *residents[n - 1]; }
  std::string ask(std::size_t n, const Line& line) { return call(at(n), line, {1, 1}); }
  bool rests(Duration within = 60s) {
    return run_until([this] { return unrest().empty(); }, within);
  }
  bool is_empty() {
    return run_until(
        [this] {
          return std::ranges::all_of(residents,
                                     [](const auto& each) { return each->site().store.totals().rows == 0; });
        },
        60s);
  }
  void fill(std::size_t n, const std::string& prefix, int keys, eventual::Quorum quorum) {
    for (int first = 0; first < keys; first += 100) {
      Line line{"mset"};
      for (int i = first; i < std::min(keys, first + 100); ++i)
        line.insert(line.end(), {prefix + std::to_string(i), "v"});
      ASSERT_EQ(call(at(n), line, quorum), "+OK\r\n");
    }
  }
};

TEST(Ring, ASideWithoutOwnersTakesWritesAndAnswersNoRead) {
  Trial ring({.founders = 4, .copies = 1});
  std::string key = "k";
  while (ring.at(1).site().holds(eventual::range_of(eventual::key_of(0, key)))) key += "k";
  ring.ask(1, {"incrby", key, "5"});
  ASSERT_TRUE(ring.rests());
  ring.cut(1, 1);
  for (int i = 0; i < 3; ++i) EXPECT_THAT(ring.ask(1, {"incr", key}), StartsWith(":"));
  EXPECT_THAT(ring.ask(1, {"get", key}), StartsWith("-CLUSTERDOWN"));
  ring.kernel.network.pull_down(1);
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(2, {"get", key}), "$1\r\n8\r\n");
}

TEST(Ring, TombstonesWaitForAMemberThatIsAway) {
  Trial ring;
  ring.call(ring.at(1), {"set", "k", "v"}, {3, 3});
  ring.cut(1, 4);
  ring.ask(1, {"del", "k"});
  ring.run_for(20s);
  EXPECT_EQ(ring.at(2).site().store.totals().graves, 1U);
  ring.kernel.network.pull_down(1);
  EXPECT_TRUE(ring.is_empty());
}

TEST(Ring, ALateFrameBringsNoDeletedKeyBack) {
  Trial ring;
  Network::Conditions& conditions = ring.kernel.network.conditions();
  conditions.stragglers = 1;
  conditions.straggle = 20s;
  for (int i = 0; i < 5; ++i) ring.ask(1, {"set", "k", "v"});
  conditions = ring.kernel.network.usual();
  ring.ask(1, {"del", "k"});
  ring.run_for(21s);
  EXPECT_EQ(ring.ask(2, {"get", "k"}), "$-1\r\n");
}

TEST(Ring, WhatWasReadStaysWhenTheOthersAreCutOff) {
  Trial ring;
  ring.cut(1, 1);
  ring.ask(2, {"set", "k", "v"});
  ring.kernel.network.pull_down(1);
  EXPECT_EQ(ring.call(ring.at(1), {"get", "k"}, {2, 2}), "$1\r\nv\r\n");
  ring.cut(1, 1);
  EXPECT_EQ(ring.ask(1, {"get", "k"}), "$1\r\nv\r\n");
}

TEST(Ring, ACrashTakesNoAcknowledgedIncrementBack) {
  Trial ring;
  ring.ask(1, {"incr", "k"});
  ring.at(1).machine.stall(true);
  int acknowledged = 2;  // the first and the last
  ring.at(1).ask({"incr", "k"}, {1, 2},
                 [&](const std::string& reply) { acknowledged += reply[0] == ':' ? 1 : 0; });
  ring.run_for(200ms);
  ring.at(1).machine.stop(Drive::Survival::none, "power loss");
  ring.at(1).machine.stall(false);
  ring.at(1).start();
  ring.ask(1, {"incr", "k"});
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(2, {"get", "k"}), fmt::format("$1\r\n{}\r\n", acknowledged));
}

TEST(Ring, ALostDiskProvesNoKeyAbsent) {
  Trial ring;
  for (int i = 0; i < 50; ++i) ring.call(ring.at(1), {"incr", "k"}, {3, 3});
  ring.at(1).machine.stop(Drive::Survival::all, "its disk dies");
  ring.at(1).lose_state();
  ring.cut(1, 1);
  ring.at(1).start();
  EXPECT_THAT(ring.ask(1, {"get", "k"}), StartsWith("-CLUSTERDOWN"));
  ring.ask(1, {"incr", "k"});
  ring.kernel.network.pull_down(1);
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(1, {"get", "k"}), "$2\r\n51\r\n");
}

TEST(Ring, AMoveWaitsForTheOnlyCopy) {
  Trial ring({.copies = 1, .round_time = {}});
  ring.fill(1, "key", 30, {});
  ASSERT_TRUE(ring.rests());
  ring.cut(1, 4);
  ring.run_for(3s);
  ring.at(1).group().leave(NodeId(3), nullptr);
  ring.run_for(3s);
  EXPECT_THAT(ring.ask(1, {"dbsize"}), StartsWith("-CLUSTERDOWN"));
  ring.kernel.network.pull_down(1);
  EXPECT_TRUE(ring.run_until([&] { return ring.at(1).site().charter.had(NodeId(3)); }, 60s));
  EXPECT_EQ(ring.ask(1, {"dbsize"}), ":30\r\n");
}

TEST(Ring, ARemovalBeforeTheFirstElectionIsDoneOrRefused) {
  Scene ring({.round_time = {}}, Rng(1));
  Resident& first = *ring.residents[0];
  std::optional<bool> taken;
  while (taken != true) {
    taken.reset();
    first.group().leave(NodeId(3), [&](bool its) { taken = its; });
    first.machine.settle();
    ASSERT_TRUE(ring.run_until([&] { return taken.has_value(); }, 60s) && ring.kernel.now < Moment(60s));
  }
  EXPECT_TRUE(ring.run_until([&] { return first.site().charter.had(NodeId(3)); }, 60s));
}

TEST(Ring, TheLaterStringWinsWhateverAThirdClockShows) {
  Trial ring;
  ring.at(3).clock_error = 1000h;
  ring.ask(3, {"set", "other", "v"});
  ASSERT_TRUE(ring.rests());
  ring.cut(1, 1);
  for (int i = 0; i < 5; ++i) ring.ask(1, {"set", "k", "earlier"});
  ring.run_for(1s);
  ring.ask(2, {"set", "k", "later"});
  ring.kernel.network.pull_down(1);
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(1, {"get", "k"}), "$5\r\nlater\r\n");
}

TEST(Ring, AKeyThatWasProlongedElsewhereOutlivesItsTime) {
  Trial ring;
  for (const char* key : {"kept", "ends"}) ring.call(ring.at(1), {"set", key, "v", "ex", "3"}, {3, 3});
  ring.cut(1, 1);
  ring.ask(1, {"expire", "kept", "30"});
  ring.run_for(10s);
  ring.kernel.network.pull_down(1);
  EXPECT_TRUE(ring.run_until([&] { return ring.at(2).site().store.totals().rows == 1; }, 15s));
  EXPECT_EQ(ring.ask(2, {"get", "kept"}), "$1\r\nv\r\n");
  EXPECT_TRUE(ring.is_empty());
}

TEST(Ring, RepairCostsWhatDiffers) {
  Trial ring(Plot{});
  ring.fill(1, "key", 3000, {1, 3});
  ring.cut(1, 4);
  ring.fill(1, "new", 10, {1, 1});
  const std::uint64_t before = ring.bytes_sent;
  ring.kernel.network.pull_down(1);
  EXPECT_TRUE(ring.rests(2s));
  EXPECT_LT(ring.bytes_sent - before, 30'000U);
}

TEST(Ring, ReadsAvoidASlowReplica) {
  Trial ring;
  ring.call(ring.at(1), {"set", "k", "v"}, {3, 3});
  ring.at(2).drive().set_sync_time(200ms);
  for (int i = 0; i < 30; ++i) ring.ask(1, {"incr", "n"}), ring.run_for(200ms);
  const eventual::Peers& peers = ring.at(3).group().peers();
  EXPECT_GT(peers.all().at(NodeId(2)).load.delay, 10ms) << "gossip has not told it";
  ring.at(2).machine.pause();
  const Moment begun = ring.kernel.now;
  for (int i = 0; i < 20; ++i) EXPECT_EQ(ring.call(ring.at(3), {"get", "k"}, {2, 2}), "$1\r\nv\r\n");
  EXPECT_LT(ring.kernel.now - begun, 200ms);
}

}  // namespace
}  // namespace quorate::sim::ring
