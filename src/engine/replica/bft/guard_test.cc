// Whole replicas under Byzantine protocols. Node 1 leads first, and is the traitor where there is one.
// QUORATE_SEEDS=N makes more of the random runs.
#include <climits>
#include <cstdlib>

#include "registry/registry.h"
#include "registry/standalone.h"
#include "replica/bft/test_keyspace.h"

namespace quorate::replica::testing {

void Keyspace::set_up(Config& config, const std::string& protocol, bool liar) {
  config.protocol = protocol;
  config.snapshot_chunk_bytes = 64;
  config.settings.keep_entries = 16;
  config.signing = {std::make_shared<CheapKeys>(config.self), Bytes::literal("test"), {}};
  for (auto& member : config.settings.initial.members)
    member.context = Bytes::adopt("as node " + to_string(config.self) + " reaches it");
  if (!config.settings.initial.votes(config.self))
    config.signing.sponsors = std::exchange(config.settings.initial, {}).voters();
  for (Descriptor each : registry::served()) {
    if (each.make_byzantine) {
      each.make_byzantine = [each, liar](bl::Settings settings, Recovered recovered) {
        settings.options["state_interval"] = "32";
        if (settings.self == NodeId(1)) settings.valid = nullptr;
        const bool lies = liar && settings.self == NodeId(1) && !recovered.snapshot;
        const auto& traitor = std::get<bl::Factory>(registry::find_standalone(each.name)->make_traitor);
        return (lies ? traitor : each.make_byzantine)(settings, std::move(recovered));
      };
    }
    config.protocols.push_back(std::move(each));
  }
}

namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct AmongLiars : ::testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(Both, AmongLiars, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

TEST_P(AmongLiars, TheClockRestsUntilSomethingIsDue) {
  Keyspace cluster(GetParam());
  const auto diary = [&](std::size_t i) -> Diary& { return static_cast<Diary&>(cluster.at(i).model()); };
  const auto entries_in = [&](Duration duration) {
    const Index before = cluster.at(0).applied();
    cluster.pass(duration, false);
    return cluster.at(0).applied() - before;
  };
  const auto usual = entries_in(5s);
  const Duration before = diary(0).time;
  const Duration due = before + 5600ms;
  for (std::size_t i = 0; i < cluster.size(); ++i) diary(i).due = due;
  EXPECT_LT(3 * entries_in(5s), usual);
  EXPECT_GT(diary(0).time - before, 3900ms);
  cluster.pass(1200ms, false);
  EXPECT_GE(diary(0).time, due);
  EXPECT_LT(diary(0).time, due + 600ms);
}

TEST_P(AmongLiars, NothingIsLostWhenAllCrash) {
  Keyspace cluster(GetParam());
  cluster.pass(1s);
  EXPECT_EQ(cluster.failed, 0);
  for (std::size_t i = 0; i < 4; ++i) cluster[i].crash();
  for (std::size_t i = 0; i < 4; ++i) cluster.restart(i);
  const auto before = cluster.acknowledged.size();
  cluster.pass(1s);
  cluster.expect_whole();
  EXPECT_GT(cluster.acknowledged.size(), before + 100);
}

TEST_P(AmongLiars, NoSingleMemberIsBelieved) {
  Keyspace cluster(GetParam());
  cluster[0].judged = false;
  cluster.change(0, "raft");
  for (int again = 0; again < 20; ++again) {
    cluster.pass(80ms);
    cluster.pass(40ms, false);
    cluster.traitor_tries_everything();
  }
  cluster.toggle(0, 2);
  cluster.expect_whole();
  EXPECT_EQ(cluster.failed, 0);
  EXPECT_EQ(cluster.at(1).generation().number, 0U);
}

TEST_P(AmongLiars, ForgedRowsUnderATrueOfferAreRefused) {
  Keyspace cluster(GetParam());
  cluster.passes = [](NodeId from, NodeId, Bytes& frame) {
    if (from == NodeId(1)) Keyspace::forge_rows(frame);
    return true;
  };
  cluster[3].crash();
  cluster.pass(4s);
  cluster.restart(3);
  cluster.pass(2s);
  cluster.expect_whole();
  EXPECT_THAT(cluster[3].warnings, Contains(HasSubstr("node 1 sent another state than it offered")));
}

TEST_P(AmongLiars, AStateThatOneMemberOffersIsNotTakenAndStopsThatMember) {
  Keyspace cluster(GetParam());
  cluster[3].crash();
  cluster.pass(4s);
  cluster[0].judged = false;
  cluster.at(0).engine().put(storage::Table(2), "beside", Bytes::literal("the digest"));
  cluster.pass(1s);
  cluster.restart(3);
  cluster.expect_whole();
  std::string value;
  EXPECT_FALSE(cluster.at(3).engine().get(storage::Table(2), "beside", value));
  cluster.at(0).engine().put(storage::Table(1), "text", Bytes::literal("damaged"));
  cluster.pass(3s);
  EXPECT_THAT(cluster[0].halted, HasSubstr("differs from that of most members"));
  cluster[0].crash();
  const auto state = Replica::recover_state(cluster[0].home(), {});
  EXPECT_TRUE(!state && state.error().lost) << "the next start must not go on with it";
}

TEST_P(AmongLiars, TimeIsThatOfHonestClocks) {
  for (const Duration lie : {Duration(0s), Duration(1h)}) {
    Keyspace cluster(GetParam());
    const auto time = [&] { return dynamic_cast<Diary&>(cluster.at(1).model()).time; };
    cluster.pass(1s, false);
    const Duration before = time();
    for (int again = 0; again < 40; ++again) {
      for (std::uint64_t round = 0; round < 20; ++round)
        cluster.traitor_signs({NodeId(1), {Reading{round, lie}, {}}, {}});
      cluster.pass(100ms, false);
    }
    EXPECT_LE(time() - before, 4250ms);
    EXPECT_GE(time() - before, 3s);
  }
}

TEST_P(AmongLiars, AChangeTakesTwoVotes) {
  Keyspace cluster("raft");
  cluster.pass(1s);
  cluster.change(1, GetParam());
  cluster.pass(500ms);
  cluster.change(1, "zab");
  cluster.pass(3s, false);
  cluster.change(2, "zab");
  cluster.pass(1s);
  cluster.expect_whole();
  EXPECT_THAT(cluster.changes, ElementsAre("1 " + GetParam(), HasSubstr("needs f + 1 votes"), "2 zab"));
  EXPECT_EQ(cluster.failed, 0);
}

// The protocol before may have made the change, or may have dropped it.
TEST_P(AmongLiars, AChangeOfMembersFromTheGenerationBeforeIsNotCalledInvalid) {
  for (Duration delay = 0ms; delay < 5ms; delay += 1ms) {
    Keyspace cluster("raft");
    cluster.pass(1s, false);
    cluster.change(0, GetParam());
    cluster.pass(delay, false);
    cluster.toggle(0, 4);
    cluster.pass(6s, false);
    EXPECT_EQ(cluster.changes.size(), 2U) << delay.count();
    EXPECT_THAT(cluster.changes, ::testing::Not(Contains(to_string(Failure::invalid)))) << delay.count();
  }
}

TEST_P(AmongLiars, AChangeThatNoLeaderWasAskedForIsToldThatAnotherCameFirst) {
  Keyspace cluster("raft");
  cluster.pass(1s, false);
  cluster[3].crash();
  cluster.change(0, GetParam());
  cluster.pass(1s, false);
  cluster.restart(3);
  cluster.toggle(3, 5);
  cluster.pass(6s, false);
  ASSERT_TRUE(cluster.at(3).byzantine());
  EXPECT_EQ(cluster.changes.back(), to_string(Failure::change_pending));
}

TEST_P(AmongLiars, AMemberThatCameAndWentWhileTheChangeWasOnItsWayStaysRemoved) {
  Keyspace cluster("raft");
  cluster.pass(1s, false);
  const std::size_t leader = cluster.at(0).status().leader.value - 1;
  cluster.passes = [](NodeId, NodeId, Bytes& frame) {
    return !std::holds_alternative<Forward>(codec::decode<Frame>(frame).value());
  };
  cluster.change((leader + 1) % 4, GetParam());
  for (int twice = 0; twice < 2; ++twice) {
    cluster.toggle(leader, 5, Role::learner);
    cluster.pass(100ms, false);
  }
  cluster.passes = nullptr;
  cluster.pass(1s, false);
  ASSERT_TRUE(cluster.at(0).byzantine());
  EXPECT_TRUE(cluster.at(0).removed(NodeId(5)));
}

TEST_P(AmongLiars, FourGrowToSevenAndBearTwoFaults) {
  Keyspace cluster(GetParam());
  cluster.steps_a_command = 23;
  for (std::uint64_t id = 5; id <= 7; ++id) {
    cluster.pass(2s);
    cluster.toggle(1, id);
    cluster.toggle(2, id);
    cluster.add();
  }
  cluster.expect_whole();
  for (const std::size_t i : {0U, 4U}) {
    cluster[i].crash();
    cluster[i].judged = false;
  }
  cluster.pass(3s);
  for (const std::size_t i : {1U, 5U, 6U}) cluster.toggle(i, 1);
  cluster.expect_whole();
  EXPECT_EQ(cluster.changes, std::vector<std::string>(9, "done"));
  EXPECT_TRUE(cluster.at(6).removed(NodeId(1)));
  cluster.toggle(1, 1);
  EXPECT_EQ(cluster.changes.back(), to_string(Failure::invalid));
}

// Node 2 alone sees the end of the generation, and node 1 falls silent for good.
TEST_P(AmongLiars, TheFirstToEndAGenerationStaysForTheOthers) {
  for (Duration delay = 2ms; delay < 30ms; delay += 2ms) {
    Keyspace cluster(GetParam());
    cluster.pass(100ms, false);
    const std::string next = GetParam() == "pbft" ? "hotstuff" : "pbft";
    cluster.change(1, next);
    cluster.change(2, next);
    cluster.pass(delay, false);
    cluster.passes = [](NodeId, NodeId to, Bytes&) { return to.value <= 2; };
    cluster.pass(50ms, false);
    cluster[0].crash();
    cluster.passes = nullptr;
    cluster.pass(3s, false);
    for (std::size_t i = 1; i < 4; ++i) EXPECT_EQ(cluster.at(i).generation().number, 1U) << delay.count();
  }
}

// Node 4 misses the end of a generation. In the next one node 3 misses a commit, and node 1 falls silent for
// good. Nodes 2 and 3 then stand still at different states until node 4 votes.
TEST_P(AmongLiars, AMemberThatMissedAnEndGetsAStateFromOthersThatWaitForIt) {
  for (Duration delay = 1ms; delay < 24ms; delay += 1ms) {
    Keyspace cluster(GetParam() == "pbft" ? "hotstuff" : "pbft");
    cluster.pass(100ms, false);
    cluster[3].crash();
    for (const std::size_t i : {1U, 2U}) cluster.change(i, GetParam());
    cluster.pass(100ms, false);
    cluster.at(1).propose(cluster[1].env, Bytes::literal("last "), [](const Outcome<Bytes>&) {});
    cluster.pass(delay, false);
    cluster.passes = [](NodeId, NodeId to, Bytes&) { return to != NodeId(3); };
    cluster.pass(20ms, false);
    cluster[0].crash();
    cluster.passes = nullptr;
    cluster.also([](Config& config) { config.attempts_before_voting = UINT_MAX; });
    cluster.restart(3);
    cluster.pass(5s, false);
    EXPECT_EQ(cluster.at(3).generation().number, 1U) << delay.count();
  }
}

// Node 1 tells only node 5, which is removed, that it has reached the end. Node 4 is away meanwhile.
TEST_P(AmongLiars, ARemovedMemberStaysWhileItIsNeeded) {
  Keyspace cluster(GetParam());
  cluster.pass(1s);
  for (const std::size_t i : {1U, 2U}) cluster.toggle(i, 5);
  cluster.add();
  cluster.pass(3s, false);
  cluster[3].crash();
  cluster.passes = [](NodeId from, NodeId to, Bytes& frame) {
    return from != NodeId(1) || to == NodeId(5) ||
           !std::holds_alternative<Standing>(codec::decode<Frame>(frame).value());
  };
  for (const std::size_t i : {1U, 2U}) cluster.toggle(i, 5);
  cluster.pass(2s, false);
  EXPECT_EQ(cluster.at(0).generation().number, 2U);
  EXPECT_FALSE(cluster.at(4).removed(NodeId(5)));
  // Others may keep the state before the end, or the end itself. It must be able to match both.
  std::set<Index> offered;
  const auto usual = std::exchange(cluster.passes, nullptr);
  cluster.passes = [&](NodeId from, NodeId to, Bytes& bytes) {
    const auto frame = codec::decode<Frame>(bytes).value();
    if (const auto* offer = std::get_if<Offer>(&frame)) offered.insert(offer->index);
    return usual(from, to, bytes);
  };
  for (const std::uint64_t attempt : {1U, 2U}) {
    cluster.deliver(NodeId(4), NodeId(5), codec::encode(Frame(AskOffer{attempt, Index(1)})));
    cluster.pass(1s, false);
  }
  EXPECT_THAT(offered, ElementsAre(::testing::Lt(cluster.at(4).applied()), cluster.at(4).applied()));
  cluster.restart(3);
  cluster.expect_whole();
  EXPECT_TRUE(cluster.at(4).removed(NodeId(5)));
}

TEST_P(AmongLiars, WhatIsSaidInANewcomersNameBeforeItVotesIsDropped) {
  struct Listener final : bl::Protocol {
    explicit Listener(std::set<NodeId>& into) : heard(&into) {}
    void start(Env& /*env*/) override {}
    void step(Env& /*env*/, In&& input) override {
      if (const auto* received = std::get_if<Receive<Bytes>>(&input)) heard->insert(received->from);
    }
    [[nodiscard]] std::optional<std::string> check_invariants() const override { return std::nullopt; }
    [[nodiscard]] std::string describe() const override { return {}; }
    [[nodiscard]] std::string explain(const Bytes& /*message*/) const override { return {}; }
    std::set<NodeId>* heard;
  };
  std::set<NodeId> heard;
  Replicas cluster(4, [&](Config& config) {
    Keyspace::set_up(config, GetParam(), false);
    Descriptor next = config.protocols.back();
    next.name = "next";
    next.make_byzantine = [&](const bl::Settings&, const Recovered&) {
      return std::make_unique<Listener>(heard);
    };
    config.protocols.push_back(next);
  });
  cluster.pass(100ms, false);
  for (const NodeId from : {NodeId(1), NodeId(5)})
    cluster.deliver(from, NodeId(2), codec::encode(Frame(ProtocolFrame{Bytes::literal("early"), 1})));
  for (const std::size_t i : {1U, 2U}) cluster.change(i, "next");
  cluster.pass(1s, false);
  EXPECT_THAT(heard, ElementsAre(NodeId(1)));
}

TEST_P(AmongLiars, ACommandThatIsTooLongFailsAlone) {
  Keyspace cluster(GetParam());
  Outcome<Bytes> told;
  cluster.at(1).propose(cluster[1].env, Bytes::adopt(std::string(longest_signed_command + 1, 'x')),
                        [&](Outcome<Bytes> outcome) { told = std::move(outcome); });
  cluster.pass(1s);
  EXPECT_EQ(told, std::unexpected(Failure::invalid));
  cluster.expect_whole();
  EXPECT_EQ(cluster.failed, 0);
}

TEST_P(AmongLiars, AMemberThatWasAwayComesBackThroughAnyChanges) {
  for (const auto& path : std::vector<std::vector<std::string>>{
           {GetParam(), "raft"}, {GetParam(), "raft", GetParam()}, {"raft", GetParam()}}) {
    Keyspace cluster(path.front());
    cluster.pass(1s);
    cluster[3].crash();
    for (const auto& next : std::span(path).subspan(1)) {
      cluster.change(1, next);
      cluster.change(2, next);
      cluster.pass(2s);
    }
    cluster.restart(3);
    cluster.pass(3s);
    cluster[0].crash();  // now it is needed
    cluster[0].judged = false;
    cluster.acknowledged.clear();
    cluster.pass(1500ms);
    cluster.expect_whole();
    EXPECT_EQ(cluster.at(3).generation().number, path.size() - 1);
  }
}

void disturb(Keyspace& cluster, Rng& rng) {
  const std::size_t i = rng.between(1, 3);
  if (!cluster[i].replica) return cluster.restart(i);
  if (rng.chance(0.25)) return cluster[i].crash();
  if (rng.chance(0.4)) return cluster.traitor_tries_everything();
  if (rng.chance(0.5)) cluster.change(i, rng.chance(0.5) ? "pbft" : "hotstuff");
}

TEST_P(AmongLiars, RandomRunsWithATraitorCrashesLossesAndChanges) {
  const char* seeds = std::getenv("QUORATE_SEEDS");
  for (std::uint64_t seed = 1; seed <= (seeds == nullptr ? 10 : std::stoull(seeds)) && !HasFailure();
       ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    Keyspace cluster(GetParam(), rng.chance(0.5), seed);
    cluster[0].judged = false;
    cluster.also([seed](Config& config) {
      config.checks_in_a_turn = seed % 2 * 4;
      config.attempts_before_voting = seed % 3;
    });
    double loss = 0;
    cluster.passes = [&](NodeId from, NodeId, Bytes& frame) {
      if (from == NodeId(1)) Keyspace::forge_rows(frame);
      return !rng.chance(loss);
    };
    for (int again = 0; again < 40; ++again) {
      loss = rng.chance(0.3) ? rng.unit() / 2 : 0;
      disturb(cluster, rng);
      cluster.pass(rng.between(Duration(1ms), Duration(rng.chance(0.5) ? 30ms : 600ms)));
    }
    loss = 0;
    if (rng.chance(0.5)) cluster[0].crash();
    for (std::size_t i = 1; i < 4; ++i) {
      if (!cluster[i].replica) cluster.restart(i);
    }
    cluster.pass(20s, false);
    const auto before = cluster.acknowledged.size();
    cluster.pass(1500ms);
    cluster.expect_whole();
    EXPECT_GT(cluster.acknowledged.size(), before + 100) << cluster.at(1).protocol().describe() << '\n'
                                                         << cluster.at(2).protocol().describe() << '\n'
                                                         << cluster.at(3).protocol().describe();
  }
}

}  // namespace
}  // namespace quorate::replica::testing
