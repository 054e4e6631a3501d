// Changes of a keyspace's protocol among whole replicas, with their logs and states, in simulated time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/registry.h"
#include "replica/test_cluster.h"

namespace quorate::replica::testing {
namespace {

struct Cluster : Replicas {
  explicit Cluster(std::string_view protocol)
      : Replicas(3, [name = std::string(protocol)](Config& config) {
          config.protocols.assign(registry::all().begin(), registry::all().end());
          config.protocol = name;
        }) {}
};

std::vector<std::pair<std::string, std::string>> changes_between_all() {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const auto& from : registry::all()) {
    for (const auto& to : registry::all()) {
      if (from.name != to.name) pairs.emplace_back(from.name, to.name);
    }
  }
  return pairs;
}

TEST(Succession, EveryProtocolGivesWayToEveryOtherUnderLoad) {
  for (const auto& [from, to] : changes_between_all()) {
    SCOPED_TRACE(from + " to " + to);
    Cluster cluster(from);
    cluster.pass(1s);
    cluster.longest_pause = {};
    cluster.change(1, to);
    cluster.pass(1s);
    EXPECT_THAT(cluster.changes, ElementsAre("1 " + to));
    EXPECT_EQ(cluster.failed, 0);
    EXPECT_LT(cluster.longest_pause, 200ms);
    cluster.expect_whole();
  }
}

TEST(Succession, AMemberThatWasAwayThroughTwoChangesComesBack) {
  for (const std::uint64_t flush_after : {100'000, 20}) {
    for (const auto& [from, to] : changes_between_all()) {
      SCOPED_TRACE(from + " to " + to + ", a flush after " + std::to_string(flush_after));
      Cluster cluster(from);
      for (std::size_t i = 0; i < 3; ++i) {
        cluster[i].crash();
        cluster[i].flush_after = flush_after;
        cluster.restart(i);
      }
      cluster.pass(500ms);
      cluster[2].crash();
      cluster.pass(500ms);
      cluster.change(0, to);
      cluster.pass(700ms);
      cluster.change(1, from);
      cluster.pass(700ms);
      cluster.restart(2);
      cluster.pass(500ms);
      EXPECT_THAT(cluster.changes, ElementsAre("1 " + to, "2 " + from));
      cluster.expect_whole();
    }
  }
}

TEST(Succession, AnyMemberMayCrashAtAnyStep) {
  for (const auto& [from, to] : changes_between_all()) {
    for (std::size_t node = 0; node < 3; ++node) {
      for (int at = 0; at < 24; at += 3) {
        SCOPED_TRACE(from + " to " + to + ", node " + std::to_string(node + 1) + " at " + std::to_string(at));
        Cluster cluster(from);
        if (at % 2 == 1) cluster[node].flush_after = 7;
        cluster.pass(500ms);
        cluster.change(node == 0 ? 1 : 0, to);
        cluster.pass(at * step);
        cluster[node].crash();
        cluster.pass(at % 3 * 200ms);
        cluster.restart(node);
        cluster.pass(600ms);
        cluster.expect_whole();
        if (HasFailure()) return;
      }
    }
  }
}

TEST(Succession, AllMembersMayCrashAtAnyStep) {
  for (const auto& [from, to] : changes_between_all()) {
    for (int at = 0; at < 40; at += 4) {
      SCOPED_TRACE(from + " to " + to + " at " + std::to_string(at));
      Cluster cluster(from);
      cluster.pass(500ms);
      cluster.change(1, to);
      cluster.pass(at * step);
      for (std::size_t i = 0; i < 3; ++i) cluster[i].crash();
      for (std::size_t i = 0; i < 3; ++i) cluster.restart(i);
      cluster.pass(600ms);
      cluster.expect_whole();
      if (HasFailure()) return;
    }
  }
}

TEST(Succession, OfTwoThatAreAskedForAtOnceOneIsDone) {
  Cluster cluster("raft");
  cluster.pass(500ms);
  cluster.change(0, "paxos");
  cluster.change(1, "paxos");
  cluster.change(2, "paxos");
  cluster.pass(700ms);
  EXPECT_THAT(cluster.changes, ElementsAre("1 paxos", "1 paxos", "1 paxos"));
  cluster.change(0, "paxoz");
  cluster.change(0, "paxos");
  cluster.pass(100ms);
  EXPECT_THAT(cluster.changes.at(3), "not possible as asked");
  EXPECT_THAT(cluster.changes.at(4), "1 paxos");
  cluster.expect_whole();
}

TEST(Succession, OfTwoThatWantDifferentProtocolsOneIsToldOfTheOther) {
  Cluster cluster("raft");
  cluster.pass(500ms);
  cluster.change(0, "paxos");
  cluster.change(1, "zab");
  cluster.pass(700ms);
  EXPECT_THAT(cluster.changes,
              ::testing::UnorderedElementsAre("1 " + cluster[2].replica->generation().protocol,
                                              to_string(Failure::change_pending)));
  cluster.expect_whole();
}

TEST(Succession, AMemberThatMissedAChangeDoesNotConfirmTheFormerProtocol) {
  Cluster cluster("raft");
  cluster.pass(500ms);
  cluster.passes = [](NodeId from, NodeId to, Bytes&) { return from != NodeId(3) && to != NodeId(3); };
  cluster.pass(700ms);
  cluster.change(0, "paxos");
  cluster.pass(700ms);
  cluster.change(2, "raft");
  cluster.pass(100ms);
  EXPECT_THAT(cluster.changes, ElementsAre("1 paxos"));
  cluster.passes = {};
  cluster.expect_whole();
  EXPECT_THAT(cluster.changes, ElementsAre("1 paxos", to_string(Failure::change_pending)));
}

Recovered of(const Generation& generation) {
  return {{{generation_key, codec::encode(GenerationRecord{generation, {}})}}, {}, {}};
}

TEST(RecordedGeneration, TheDataSaysWhichProtocolRuns) {
  const Generation raft{0, "raft", {}};
  const Generation later{1, "paxos", {{"raft", Index(5)}}};
  EXPECT_EQ(recorded_generation(of(raft).records, registry::all(), "raft"), raft);
  EXPECT_EQ(recorded_generation(of(later).records, registry::all(), "paxos"), later);
  EXPECT_EQ(recorded_generation(of(later).records, registry::all(), "raft"), later) << "it had it once";
  EXPECT_EQ(
      recorded_generation(of(raft).records, registry::all(), "paxos").error(),
      "its data is of the protocol \"raft\", the configuration says \"paxos\": say protocol = \"raft\", "
      "and change it while the cluster runs (quorate keyspace set)");
  const Generation unknown{2, "viewstamped", {{"raft", Index(5)}, {"paxos", Index(7)}}};
  EXPECT_THAT(recorded_generation(of(unknown).records, registry::all(), "raft").error(),
              ::testing::StartsWith(
                  "its data is of the protocol \"viewstamped\", and this program has only raft, paxos"));
}

TEST(RecordedGeneration, TheFirstReleaseIsToldByItsRecords) {
  const std::map<RecordKey, Bytes> raft{{"raft/hard_state", Bytes::literal("x")}};
  const std::map<RecordKey, Bytes> paxos{{"incarnation", Bytes::literal("x")}};
  EXPECT_EQ(recorded_generation(raft, registry::all(), "raft")->protocol, "raft");
  EXPECT_EQ(recorded_generation(paxos, registry::all(), "paxos")->protocol, "paxos");
  EXPECT_FALSE(recorded_generation(raft, registry::all(), "paxos"));
  EXPECT_FALSE(recorded_generation(paxos, registry::all(), "raft"));
  EXPECT_EQ(recorded_generation({}, registry::all(), "paxos")->protocol, "paxos") << "nothing is there yet";
}

}  // namespace
}  // namespace quorate::replica::testing
