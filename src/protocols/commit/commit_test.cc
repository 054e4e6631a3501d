// QUORATE_SEEDS=N plays so many schedules of each protocol.
#include <cstdlib>

#include <gmock/gmock.h>

#include "commit/admission.h"
#include "commit/paxos_commit/paxos_commit.h"
#include "commit/test_cluster.h"
#include "commit/three_phase/three_phase.h"
#include "commit/two_phase/two_phase.h"

namespace quorate::commit {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::StartsWith;
using Letter = TestCluster::Letter;

struct Variant {
  std::string name;
  atomic_commit::Factory make;
  std::map<std::string, std::string> options{};
  friend void PrintTo(const Variant& variant, std::ostream* out) { *out << variant.name; }
};

class Commit : public ::testing::TestWithParam<Variant> {
 protected:
  void TearDown() override { EXPECT_EQ(cluster.failure, ""); }
  const std::map<std::uint64_t, bool>& outcomes(std::size_t of) { return cluster.transactions[of].outcomes; }
  std::size_t records() {
    std::size_t all = 0;
    for (const auto& [id, node] : cluster.nodes) all += node.disk.records.size();
    return all;
  }

  TestCluster cluster{GetParam().make, GetParam().options};
};

INSTANTIATE_TEST_SUITE_P(
    Each, Commit,
    ::testing::Values(Variant{"two_phase", two_phase::make_two_phase},
                      Variant{"three_phase", three_phase::make_three_phase},
                      Variant{"paxos_commit", paxos_commit::make_paxos_commit},
                      Variant{"faster", paxos_commit::make_paxos_commit, {{"votes", "faster"}}}),
    [](const auto& each) { return each.param.name; });

TEST_P(Commit, HappensEverywhereIfAllVoteYes) {
  cluster.begin(1, {1, 2, 3});
  cluster.flow();
  EXPECT_THAT(outcomes(0), ElementsAre(Pair(0, true), Pair(1, true), Pair(2, true), Pair(3, true)));
}

TEST_P(Commit, HappensNowhereIfOneRefuses) {
  cluster.nodes[3].refuses = true;
  cluster.begin(1, {2, 3});
  cluster.heal();
  EXPECT_THAT(outcomes(0), ElementsAre(Pair(0, false), Pair(2, false)));
}

TEST_P(Commit, RefusesTwoPartsAtOneNode) {
  cluster.begin(1, {2, 2});
  cluster.flow();
  EXPECT_THAT(outcomes(0), ElementsAre(Pair(0, false)));
}

TEST_P(Commit, OfNoPartsLeavesNothing) {
  cluster.flow();
  cluster.begin(1, {});
  cluster.sync(1);
  EXPECT_THAT(outcomes(0), ElementsAre(Pair(0, true)));
  EXPECT_THAT(cluster.nodes[1].protocol->describe(), StartsWith("leads=0 "));
  EXPECT_EQ(records(), TestCluster::size);
}

TEST_P(Commit, ForgetsWhatIsOverThoughAConfirmationIsLost) {
  cluster.begin(1, {2, 3});
  cluster.flow([&](const Letter& letter) { return letter.from == 3 && outcomes(0).contains(3); });
  for (int i = 0; i < 200; ++i) {
    cluster.begin(1, {2, 3});
    cluster.flow();
    cluster.time_out(1);
  }
  EXPECT_THAT(cluster.nodes[1].protocol->describe(), StartsWith("leads=0 "));
  EXPECT_LT(records(), 16U);
}

// Without the cluster, which would check so many transactions at each step.
TEST_P(Commit, TakesOnABoundedNumberOfTransactions) {
  Rng rng(1);
  Env env{Instant(), rng};
  const auto started = [&](std::uint64_t id) {
    auto node = GetParam().make({.self = NodeId(id), .members = {NodeId(1), NodeId(2), NodeId(3)}}, {});
    node->start(env);
    return node;
  };
  const auto participant = started(3);
  std::vector<std::uint64_t> aborted;
  for (const std::uint64_t id : {1U, 2U}) {
    const auto coordinator = started(id);
    for (std::uint64_t tag = 0; tag <= (id == 1 ? most_open : 0); ++tag)
      coordinator->step(env, Ask<atomic_commit::Request>{atomic_commit::Begin{tag, {{NodeId(3), {}}}}});
    for (const auto& effect : coordinator->take()) {
      if (const auto* send = std::get_if<Send<Bytes>>(&effect))
        participant->step(env, Receive<Bytes>{NodeId(id), send->message});
      const auto* emit = std::get_if<Emit<atomic_commit::Event>>(&effect);
      if (emit != nullptr && !std::get<atomic_commit::Ended>(emit->event).committed)
        aborted.push_back(std::get<atomic_commit::Ended>(emit->event).tag);
    }
  }
  EXPECT_THAT(aborted, ElementsAre(most_open));
  const auto is_event = [](const auto& effect) {
    return std::holds_alternative<Emit<atomic_commit::Event>>(effect);
  };
  EXPECT_EQ(std::ranges::count_if(participant->take(), is_event), std::ptrdiff_t{most_open});
}

TEST_P(Commit, BearsAnySchedule) {
  const char* given = std::getenv("QUORATE_SEEDS");
  std::size_t commits = 0;
  for (std::uint64_t seed = 1; seed <= (given != nullptr ? std::stoull(given) : 300); ++seed) {
    Rng rng(seed);
    std::string input(rng.below(1000), '\0');
    for (char& each : input) each = static_cast<char>(rng.below(256));
    Choices choices(input);
    TestCluster played(GetParam().make, GetParam().options);
    played.judges_agreement = GetParam().name != "three_phase";
    played.play(choices);
    ASSERT_EQ(played.failure, "") << "seed " << seed;
    for (const auto& each : played.transactions)
      commits += each.outcomes.size() > 2 && each.outcomes.begin()->second ? 1 : 0;
  }
  EXPECT_GT(commits, 0U);
}

TEST(TwoPhase, AsksAgainForAVoteThatDoesNotCome) {
  TestCluster cluster(two_phase::make_two_phase);
  cluster.begin(1, {2, 3});
  cluster.flow([](const Letter& letter) { return letter.from == 2 || letter.to == 3; });
  EXPECT_THAT(cluster.transactions[0].outcomes, IsEmpty());
  cluster.time_out(1);
  cluster.flow();
  EXPECT_THAT(cluster.transactions[0].outcomes, ElementsAre(Pair(0, true), Pair(2, true), Pair(3, true)));
}

// The coordinator crashes before its life is counted, so its next transaction has the same id.
TEST(TwoPhase, TellsNoAbortUnderAnIdThatMayBeUsedAgain) {
  TestCluster cluster(two_phase::make_two_phase);
  cluster.begin(1, {2, 3});
  for (int i = 0; i < 2; ++i) cluster.time_out(1);
  ASSERT_THAT(cluster.transactions[0].outcomes, ElementsAre(Pair(0, false)));
  const auto late = std::exchange(cluster.network, {});
  cluster.restart(1);
  cluster.begin(1, {2, 3});
  cluster.sync(1);
  for (const Letter& letter : std::exchange(cluster.network, {})) cluster.deliver(letter);
  for (const Letter& letter : late) cluster.deliver(letter);
  cluster.heal();
  EXPECT_EQ(cluster.failure, "");
}

}  // namespace
}  // namespace quorate::commit
