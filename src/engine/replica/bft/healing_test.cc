// Byzantine keyspaces heal: members that return, that missed the end of a generation, or lost their log.
#include <set>

#include "registry/registry.h"
#include "replica/bft/repair.h"
#include "replica/bft/test_keyspace.h"

namespace quorate::replica::testing {
namespace {

struct Healing : ::testing::TestWithParam<std::string> {
  [[nodiscard]] static std::string other() { return GetParam() == "pbft" ? "hotstuff" : "pbft"; }
};
INSTANTIATE_TEST_SUITE_P(Both, Healing, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

template <class Kind>
std::optional<Kind> frame_of(const Bytes& bytes) {
  auto frame = codec::decode<Frame>(bytes).value();
  return std::holds_alternative<Kind>(frame) ? std::optional(std::get<Kind>(std::move(frame))) : std::nullopt;
}

void expect_progress(Keyspace& cluster) {
  const auto before = cluster.acknowledged.size();
  cluster.pass(1500ms);
  cluster.expect_whole();
  EXPECT_GT(cluster.acknowledged.size(), before + 100);
}

void stop_for_good(Machine& machine) {
  machine.crash();
  machine.judged = false;
}

// Its links come up late, and its state takes long. Afterwards another member is cut off for a moment.
TEST_P(Healing, AMemberThatCatchesUpStaysInTheView) {
  Keyspace cluster(GetParam());
  cluster.pass(100ms);
  const Epoch view = cluster.at(0).status().epoch;
  cluster[3].crash();
  cluster.pass(2s);
  cluster.restart(3);
  cluster.passes = [](NodeId, NodeId to, Bytes&) { return to != NodeId(4); };
  cluster.pass(400ms);
  cluster.passes = [](NodeId, NodeId, Bytes& frame) { return !frame_of<Offer>(frame); };
  cluster.pass(1500ms);
  cluster.passes = nullptr;
  cluster.pass(2s);
  cluster.passes = [](NodeId from, NodeId to, Bytes&) { return from != NodeId(3) && to != NodeId(3); };
  cluster.pass(1s);
  cluster.passes = nullptr;
  cluster.expect_whole();
  for (std::size_t i = 0; i < 4; ++i) EXPECT_EQ(cluster.at(i).status().epoch, view) << i;
  EXPECT_LT(cluster.longest_pause, 100ms);
}

// As on a machine that is short of CPU, each write takes longer than the shortest time-out.
TEST_P(Healing, ASlowClusterKeepsItsLeader) {
  Keyspace cluster(GetParam());
  cluster.steps_a_command = 900;
  std::multimap<Instant, std::tuple<NodeId, NodeId, Bytes>> under_way;
  cluster.passes = [&](NodeId from, NodeId to, Bytes& frame) {
    under_way.emplace(cluster.now() + 70ms, std::tuple(from, to, frame));
    return false;
  };
  std::set<Epoch> views;
  for (int ms = 0; ms < 9000; ++ms) {
    while (!under_way.empty() && under_way.begin()->first <= cluster.now()) {
      const auto [from, to, frame] = under_way.extract(under_way.begin()).mapped();
      cluster[to.value - 1].inbox.emplace_back(from, frame);
    }
    cluster.pass(1ms);
    views.insert(cluster.at(1).status().epoch);
  }
  EXPECT_LE(views.size(), 4U);
  EXPECT_GE(cluster.acknowledged.size(), 8U);
}

// Another member leaves on that word, and then helps nobody to commit that end again.
TEST_P(Healing, AMemberTellsOfAnEndOnlyWhenACrashCanNotTakeItBack) {
  Keyspace cluster(GetParam());
  cluster.pass(100ms);
  int told = 0;
  cluster.passes = [&](NodeId from, NodeId, Bytes& frame) {
    const auto standing = frame_of<Standing>(frame);
    if (!standing || standing->reached <= standing->runs) return true;
    ++told;
    EXPECT_GE(cluster.at(from.value - 1).status().flushed, standing->applied);
    return true;
  };
  for (const std::size_t i : {1U, 2U}) cluster.change(i, other());
  expect_progress(cluster);
  EXPECT_GT(told, 0);
}

// Node 4 misses the end of a generation. In the next one node 3 misses a commit, and node 1 falls silent for
// good. Nodes 2 and 3 start again, and have no state in common that they could offer.
TEST_P(Healing, AMemberThatMissedAnEndVotesWithoutAState) {
  bool apart = false;
  for (Duration delay = 1ms; delay < 14ms && !HasFailure(); delay += 1ms) {
    Keyspace cluster(other());
    cluster.pass(100ms, false);
    cluster[3].crash();
    for (const std::size_t i : {1U, 2U}) cluster.change(i, GetParam());
    cluster.pass(100ms, false);
    cluster.at(1).propose(cluster[1].env, Bytes::literal("last "), [](const Outcome<Bytes>&) {});
    cluster.pass(delay, false);
    cluster.passes = [](NodeId, NodeId to, Bytes&) { return to != NodeId(3); };
    cluster.pass(20ms, false);
    stop_for_good(cluster[0]);
    if (cluster.at(1).applied() == cluster.at(2).applied()) continue;
    apart = true;
    for (const std::size_t i : {1U, 2U}) {
      ASSERT_TRUE(cluster.at(i).engine().flush());
      cluster[i].crash();
    }
    cluster.passes = nullptr;
    for (const std::size_t i : {1U, 2U, 3U}) cluster.restart(i);
    cluster.pass(8s, false);
    expect_progress(cluster);
  }
  EXPECT_TRUE(apart);
}

TEST_P(Healing, ACharterTakesTwoAndOutlivesARestart) {
  Keyspace cluster(other());
  cluster.also([](Config& config) { config.attempts_before_voting = 0; });
  cluster.pass(200ms);
  cluster[3].crash();
  for (const std::size_t i : {1U, 2U}) cluster.change(i, GetParam());
  cluster.pass(200ms);
  cluster.passes = [](NodeId from, NodeId, Bytes& frame) {
    return !frame_of<Offer>(frame) && (from == NodeId(1) || !frame_of<Charter>(frame));
  };
  cluster.restart(3);
  cluster.pass(2s, false);
  EXPECT_EQ(cluster.at(3).generation().number, 0U);
  cluster.passes = [](NodeId, NodeId, Bytes& frame) { return !frame_of<Offer>(frame); };
  cluster.pass(1s);
  EXPECT_EQ(cluster.at(3).generation().number, 1U);
  EXPECT_LT(cluster.at(3).applied(), cluster.at(3).generation_begins());
  cluster[3].crash();
  cluster.restart(3);
  cluster.pass(500ms);
  cluster.passes = nullptr;
  cluster.pass(4s, false);
  cluster.restart_all();
  expect_progress(cluster);
}

// As node/repair.cc does it.
void lose_log(Keyspace& cluster, std::size_t i, bool and_state) {
  Machine& machine = cluster[i];
  machine.crash();
  Config config;
  config.self = NodeId(i + 1);
  cluster.configure(config);
  std::ranges::stable_partition(config.protocols,
                                [&](const auto& each) { return each.name == config.protocol; });
  const auto charter =
      and_state ? charter_in(machine.open_log().value().keyspaces[keyspace].records, config.protocols)
                : charter_in(*machine.home().open_live().value(), config.protocols);
  ASSERT_TRUE(charter);
  if (and_state) {
    ASSERT_TRUE(machine.home().set_aside_live());
  }
  machine.begin_log_anew(begin_forgetful(*charter, config.self, cluster.membership()).value());
}

// Node 1 tells it that the first generation is the present one.
TEST_P(Healing, AMemberThatLostItsLogVotesInANewGenerationOnly) {
  for (const bool and_state : {false, true}) {
    Keyspace cluster(other());
    cluster.pass(600ms);
    lose_log(cluster, 3, and_state);
    for (const std::size_t i : {1U, 2U}) cluster.change(i, GetParam());
    cluster.pass(200ms);
    std::set<std::uint64_t> spoke_in;
    bool renews = false;  // until then the present generation goes on, and tempts
    cluster.passes = [&](NodeId from, NodeId, Bytes& frame) {
      if (const auto told = frame_of<ProtocolFrame>(frame); told && from == NodeId(4))
        spoke_in.insert(told->generation);
      if (const auto told = frame_of<Present>(frame); told && from == NodeId(1))
        frame = codec::encode(Frame(Present{told->incarnation, 0}));
      const auto asked = frame_of<AskRenewal>(frame);
      return renews || !asked || !asked->ends;
    };
    cluster.restart(3);
    EXPECT_TRUE(cluster.at(3).rejoining());
    cluster.pass(1ms);
    cluster[3].crash();
    cluster.restart(3);
    cluster.pass(2s);
    renews = true;
    cluster.pass(3s);
    EXPECT_THAT(spoke_in, ::testing::ElementsAre(2U));
    EXPECT_FALSE(cluster.at(3).rejoining());
    cluster.restart_all();
    stop_for_good(cluster[0]);
    cluster.pass(1s, false);
    expect_progress(cluster);
    EXPECT_EQ(cluster.at(3).generation().number, 2U);
  }
}

TEST_P(Healing, AVoterThatLagsDoesNotTellWhichGenerationIsThePresentOne) {
  Keyspace cluster(GetParam());
  cluster.pass(600ms);
  bool told = false;
  cluster.passes = [&](NodeId from, NodeId to, Bytes& frame) {
    told = told || (from == NodeId(3) && frame_of<Present>(frame));
    return to != NodeId(3) || frame_of<AskRenewal>(frame);
  };
  for (const std::size_t i : {0U, 1U}) cluster.change(i, other());
  cluster.pass(200ms, false);
  lose_log(cluster, 3, true);
  cluster.restart(3);
  cluster.pass(1s, false);
  EXPECT_FALSE(told);
}

TEST_P(Healing, ALiarGetsFewerAndFewerGenerations) {
  Keyspace cluster(GetParam());
  for (std::uint64_t again = 1; again <= 100; ++again) {
    cluster.traitor_says(AskRenewal{again, UINT64_MAX});
    cluster.pass(100ms, false);
  }
  EXPECT_THAT(cluster.at(1).generation().number, ::testing::AllOf(::testing::Ge(1U), ::testing::Le(5U)));
}

TEST(Repair, TakesAByzantineGenerationThatCanDoWithoutTheNode) {
  Keyspace cluster("raft");
  cluster.pass(1s);
  ASSERT_TRUE(cluster.at(0).engine().flush());
  const std::vector protocols{**registry::find("pbft"), **registry::find("raft")};
  EXPECT_FALSE(charter_in(cluster.at(0).engine(), protocols)) << "whatever the configuration says";
  cluster.change(0, "pbft");
  cluster.pass(500ms);
  cluster[0].crash();
  const auto charter = charter_in(*cluster[0].home().open_live().value(), protocols);
  ASSERT_TRUE(charter);
  EXPECT_TRUE(begin_forgetful(*charter, NodeId(1), {}));
  Charter three = *charter;
  three.members.members.pop_back();
  EXPECT_FALSE(begin_forgetful(three, NodeId(1), {}));
}

}  // namespace
}  // namespace quorate::replica::testing
