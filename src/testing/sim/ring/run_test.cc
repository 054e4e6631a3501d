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
  [[nodiscard]] const eventual::Nodes& owners(const std::string& key) {
    return at(1).site().ring[eventual::range_of(eventual::key_of(0, key))].owners;
  }
  [[nodiscard]] bool has(NodeId member, const std::string& key) {
    return !at(member.value).site().store.get(eventual::key_of(0, key)).empty();
  }
  void fill_hash(int fields, std::size_t bytes_of_each) {
    Line line{"hset", "k"};
    for (int i = 0; i < fields; ++i)
      line.insert(line.end(), {std::to_string(i), std::string(bytes_of_each, 'v')});
    ASSERT_EQ(call(at(1), line), fmt::format(":{}\r\n", fields));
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

TEST(Ring, ALostDiskGoesOnWithNoOldRun) {
  Trial ring;
  for (int i = 0; i < 50; ++i) ring.call(ring.at(1), {"incr", "k"}, {3, 3});
  ring.cut(1, 4);
  EXPECT_EQ(ring.call(ring.at(1), {"incr", "k"}, {2, 2}), ":51\r\n");
  ring.at(1).machine.stop(Drive::Survival::all, "its disk dies");
  ring.at(1).lose_state();
  ring.cut(2, 2);
  ring.kernel.network.pull_down(1);
  ring.at(1).start();
  EXPECT_EQ(ring.call(ring.at(1), {"incr", "k"}, {2, 2}), ":51\r\n") << "n3 has missed one";
  ring.kernel.network.pull_down(2);
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(1, {"get", "k"}), "$2\r\n52\r\n");
}

TEST(Ring, AWriteThatTooFewDisksHaveIsUncertainAndMayAppear) {
  Trial ring;
  for (const std::size_t n : {2U, 3U}) ring.at(n).machine.stall(true);
  EXPECT_THAT(ring.call(ring.at(1), {"set", "k", "v"}, {1, 2}), StartsWith("-UNCERTAIN"));
  for (const std::size_t n : {2U, 3U}) ring.at(n).machine.stall(false);
  ASSERT_TRUE(ring.rests());
  EXPECT_EQ(ring.ask(2, {"get", "k"}), "$1\r\nv\r\n");
}

TEST(Ring, NoSideOfAPartitionTakesALock) {
  Trial ring;
  ring.cut(1, 1);
  for (const std::size_t n : {1U, 2U}) EXPECT_THAT(ring.ask(n, {"set", "k", "v", "nx"}), StartsWith("-ERR"));
}

TEST(Ring, TheNextOwnersHaveTheKeysBeforeReadsGoToThem) {
  Trial ring({.copies = 1, .round_time = {}});
  ring.fill(1, "key", 30, {});
  ASSERT_TRUE(ring.rests());
  const auto rows_at = [&](std::size_t n) { return ring.at(n).site().store.totals().rows; };
  ASSERT_NE(rows_at(3), 0U);
  ring.at(1).group().leave(NodeId(3), nullptr);
  ASSERT_TRUE(ring.run_until([&] { return rows_at(1) + rows_at(2) == 30; }, 60s));
  EXPECT_TRUE(ring.at(1).site().charter.moving());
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

TEST(Ring, ACommandOnOneFieldCostsLittleOfItsHash) {
  Trial ring({.founders = 4});
  ring.fill_hash(2000, 200);
  ASSERT_TRUE(ring.rests());
  for (std::size_t n = 1; n <= 4; ++n) {
    const std::string field = std::to_string(n);
    const std::uint64_t before = ring.bytes_sent;
    EXPECT_EQ(ring.call(ring.at(n), {"hset", "k", field, "1"}), ":0\r\n");
    EXPECT_EQ(ring.call(ring.at(n), {"hincrby", "k", field, "1"}), ":2\r\n");
    EXPECT_EQ(ring.call(ring.at(n), {"hdel", "k", field}), ":1\r\n");
    EXPECT_EQ(ring.call(ring.at(n), {"hexists", "k", field}), ":0\r\n");
    EXPECT_LT(ring.bytes_sent - before, 200'000U) << "half of the hash";
  }
  const NodeId away = ring.owners("k").back();
  ring.cut(1, 1U << (away.value - 1));
  ring.ask(ring.owners("k").front().value, {"hset", "k", "new", "v"});
  const std::uint64_t before = ring.bytes_sent;
  ring.kernel.network.pull_down(1);
  ASSERT_TRUE(ring.rests(5s));
  EXPECT_LT(ring.bytes_sent - before, 100'000U);
  EXPECT_EQ(ring.ask(away.value, {"hlen", "k"}), ":1997\r\n");
}

TEST(Ring, ALargeHashGoesWhole) {
  Trial ring({.founders = 4, .round_time = {}});
  for (const Line& end : {Line{"del", "k"}, Line{"expire", "k", "0"}, Line{"pexpire", "k", "1"}}) {
    ring.fill_hash(50, 500);
    ASSERT_TRUE(ring.rests());
    EXPECT_EQ(ring.call(ring.at(2), end), ":1\r\n");
    ring.run_for(5ms);
    EXPECT_EQ(ring.call(ring.at(3), {"hset", "k", "new", "v"}), ":1\r\n");
    EXPECT_EQ(ring.call(ring.at(4), {"hlen", "k"}), ":1\r\n");
    EXPECT_EQ(ring.call(ring.at(1), {"hdel", "k", "new"}), ":1\r\n");
    ASSERT_TRUE(ring.is_empty());
  }
}

TEST(Ring, ACopyWithATimeToLiveHasAllMembersThatEndWithIt) {
  for (const Line& last : {Line{"expire", "k", "5"}, Line{"hset", "k", "1", "w"}}) {
    Trial ring({.founders = 4});
    ring.fill_hash(50, 500);
    if (last[0] != "expire") ring.call(ring.at(1), {"expire", "k", "5"}, {3, 3});
    ASSERT_TRUE(ring.rests());
    std::size_t other = 1;
    while (eventual::among(ring.owners("k"), NodeId(other))) ++other;
    ring.cut(1, 1U << (ring.owners("k").back().value - 1));  // so the hint stays
    EXPECT_THAT(ring.call(ring.at(other), last), StartsWith(":"));
    ring.cut(2, 1U << (other - 1));
    ring.run_for(6s);
    ring.ask(other, {"hset", "k", "new", "v"});
    for (const std::uint64_t wall : {1U, 2U}) ring.kernel.network.pull_down(wall);
    ASSERT_TRUE(ring.rests());
    EXPECT_EQ(ring.ask(1, {"hlen", "k"}), ":1\r\n") << last[0];
  }
}

// Each side has a live member in its excerpt, and together they have none.
TEST(Ring, ExcerptsThatDisagreeShowNoHashThatIsGone) {
  Trial ring;
  ring.fill_hash(2, 9000);
  ASSERT_TRUE(ring.rests());
  ring.cut(1, 1);
  ring.ask(1, {"hdel", "k", "0"});
  ring.ask(2, {"hdel", "k", "1"});
  ring.kernel.network.pull_down(1);
  EXPECT_EQ(ring.call(ring.at(1), {"exists", "k"}, {3, 3}), ":0\r\n");
}

TEST(Ring, AConnectionWithASmallerNAsksOnlyTheFirstOwners) {
  Trial ring({.founders = 4});
  const eventual::Nodes owners = ring.owners("k");
  const eventual::Quorum first{1, 1, 1};
  EXPECT_EQ(ring.call(ring.at(owners[2].value), {"set", "k", "v"}, first), "+OK\r\n");
  EXPECT_TRUE(ring.has(owners[0], "k"));
  EXPECT_FALSE(ring.has(owners[1], "k"));
  EXPECT_EQ(ring.call(ring.at(owners[1].value), {"get", "k"}, first), "$1\r\nv\r\n") << "R + W > N";
  ring.call(ring.at(owners[0].value), {"set", "k", "w"}, first);
  ASSERT_TRUE(ring.rests());
  ring.cut(1, 1U << (owners[0].value - 1));
  for (std::size_t n = 1; n <= 4; ++n) EXPECT_EQ(ring.call(ring.at(n), {"get", "k"}, first), "$1\r\nw\r\n");
}

TEST(Ring, ManyMembersServeAndOneLeaves) {
  const auto members = static_cast<std::uint32_t>(from_environment("QUORATE_MEMBERS", 16));
  Trial ring({.founders = members, .zones = 3, .round_time = {}});
  ring.fill(1, "key", 200, {});
  ring.at(1).group().leave(NodeId(members), nullptr);
  ASSERT_TRUE(ring.run_until([&] { return ring.at(2).site().charter.had(NodeId(members)); }, 30s));
  EXPECT_EQ(ring.call(ring.at(2), {"dbsize"}), ":200\r\n");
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
