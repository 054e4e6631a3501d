// What can cross the end of a generation. Random runs seldom get there, so the protocols are scripted.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replica/test_cluster.h"

namespace quorate::replica::testing {
namespace {

class SuccessionRace : public ::testing::Test {
 protected:
  static Membership voters(std::uint64_t count) {
    Membership all;
    for (std::uint64_t id = 1; id <= count; ++id) all.members.push_back({NodeId(id), Role::voter, {}});
    return all;
  }
  static Entry noop(std::uint64_t index) { return {Epoch(9), Index(index), EntryKind::noop, {}}; }
  static Entry change(std::uint64_t index, const Membership& to) {
    return {Epoch(9), Index(index), EntryKind::membership, codec::encode(to)};
  }
  static Entry end(std::uint64_t index, const Succession& asked = {0, "old", "new"}) {
    const CommandBatch ending{{command(9, 1, codec::encode(asked).view())}, NodeId(1)};
    return {Epoch(9), Index(index), EntryKind::payload, codec::encode(ending)};
  }

  Replica& at(std::size_t node) { return *cluster_[node].replica; }
  void turn(std::size_t node) {
    at(node).timer(cluster_[node].env, TimerId(at(node).generation().number << 56U));
  }
  void emit(std::size_t node, rl::Event event) {
    scripts_.at(node)->emit(std::move(event));
    turn(node);
  }
  void write(std::size_t node, Write what) {
    scripts_.at(node)->persist(std::move(what));
    turn(node);
    cluster_.pass(step, false);
  }
  void commit(std::size_t node, const std::vector<Entry>& entries) {
    write(node, AppendEntries{entries});
    emit(node, rl::Committed{entries});
  }
  void lead_alone() {
    commit(0, {change(1, voters(1))});
    emit(0, rl::MembershipChanged{voters(1), Index(1), true});
    emit(0, rl::LeaderChanged{NodeId(1), Epoch(9)});
  }
  void add_voter() {
    at(0).reconfigure(cluster_[0].env, voters(2).members, answer());
    cluster_[0].pump();
  }
  struct Answer {
    int* count;
    void operator()(const auto& outcome) const { *count += outcome ? 1 : 0; }
  };
  Answer answer() { return {&answers_}; }

  void configure(Config& config) {
    Descriptor scripted;
    scripted.begin_with = [](const SnapshotMeta&) { return std::vector<Write>(); };
    scripted.make = [this](const rl::Settings& settings, const Recovered&) {
      auto made = std::make_unique<ScriptedProtocol>();
      made->known = settings.known_epoch;
      scripts_.at(settings.self.value - 1) = made.get();
      return made;
    };
    for (const char* name : {"old", "new"}) config.protocols.emplace_back(scripted).name = name;
    Descriptor& wary = config.protocols.emplace_back(scripted);  // asked for, and never begun
    wary.name = "byzantine";
    wary.make_byzantine = [](const auto&, const Recovered&) { return nullptr; };
    config.protocol = "old";
  }

  int answers_ = 0;
  std::array<ScriptedProtocol*, 2> scripts_{};
  Replicas cluster_{2, [this](Config& config) { configure(config); }};
};

TEST_F(SuccessionRace, AJoinerLearnsTheFirstMembers) {
  commit(0, {end(1, {0, "old", "new", voters(2).members, voters(2)})});
  EXPECT_EQ(at(0).generation().protocol, "new");
}

TEST_F(SuccessionRace, AVoidChangeStaysVoidAfterARestart) {
  emit(0, rl::MembershipChanged{voters(4), Index(), true});
  write(0, AppendEntries{{change(1, voters(3)), change(2, voters(1)), end(3)}});
  emit(0, rl::Committed{{change(1, voters(3)), noop(2), end(3)}});
  write(0, AppendEntries{{noop(4)}});
  cluster_[0].crash();
  cluster_.restart(0);
  EXPECT_EQ(at(0).applied(), Index(3));
  EXPECT_EQ(State::read_applied(at(0).engine()).membership, voters(3));
  EXPECT_THAT(at(0).departed(), ElementsAre(NodeId(4))) << "only the old protocol knew the first members";
}

TEST_F(SuccessionRace, AChangeFromBeforeARestartIsNotTakenForVoid) {
  commit(0, {change(1, voters(5))});
  ASSERT_TRUE(at(0).engine().flush());
  cluster_[0].crash();
  cluster_.restart(0);
  commit(0, {end(2)});
  write(0, AppendEntries{{noop(3)}});
  cluster_[0].crash();
  storage::MemoryHome empty;
  const auto replay = Replica::recover_state(empty, cluster_[0].open_log().value().keyspaces[keyspace]);
  EXPECT_FALSE(replay) << "nothing says whether entry 1 took effect, so a lost state must come from a member";
  cluster_.restart(0);
  EXPECT_EQ(at(0).applied(), Index(2));
  EXPECT_EQ(State::read_applied(at(0).engine()).membership, voters(5));
}

TEST_F(SuccessionRace, ANodeThatLostItsStateTakesNoMemberForRemoved) {
  emit(0, rl::MembershipChanged{voters(5), Index(), true});
  commit(0, {change(1, voters(4)), change(2, voters(5))});
  EXPECT_THAT(at(0).departed(), ::testing::IsEmpty());
}

TEST_F(SuccessionRace, AllBeginWithTheSameDepartures) {
  commit(0, {change(1, voters(2)), end(2, {0, "old", "new", voters(2).members, {}, std::vector{NodeId(3)}})});
  EXPECT_THAT(at(0).departed(), ElementsAre(NodeId(3)));
}

// The end would count once the change is whole, and its list of departures would lack node 2.
TEST_F(SuccessionRace, NoByzantineProtocolIsAskedForWhileAMemberLeaves) {
  const Membership joint{voters(1).members, {NodeId(1), NodeId(2)}, {voters(2).members.back()}};
  commit(0, {change(1, joint)});
  emit(0, rl::MembershipChanged{joint, Index(1), true});
  cluster_.change(0, "byzantine");
  EXPECT_THAT(cluster_.changes, ElementsAre(to_string(Failure::change_pending)));
}

TEST_F(SuccessionRace, NoChangeOfMembersFollowsAProposedEnd) {
  lead_alone();
  cluster_.change(0, "new");
  scripts_[0]->persist(AppendEntries{{noop(2)}});  // stands for a Succession that does not count
  cluster_[0].pump();
  add_voter();
  EXPECT_TRUE(scripts_[0]->asked<rl::Reconfigure>().empty());
  emit(0, rl::Committed{{noop(2)}});
  cluster_.pass(1s, false);
  EXPECT_EQ(scripts_[0]->asked<rl::Reconfigure>().size(), 1U);
}

TEST_F(SuccessionRace, AChangeBehindAnUnappliedEndIsNotDone) {
  lead_alone();
  add_voter();
  commit(0, {{Epoch(9), Index(2), EntryKind::payload, batch({command(8, 1, "long")})}, end(3)});
  emit(0, rl::MembershipChanged{voters(2), Index(4), false, scripts_[0]->asked<rl::Reconfigure>().at(0).id});
  cluster_.pass(10ms, false);
  EXPECT_EQ(at(0).generation().protocol, "new");
  EXPECT_EQ(answers_, 0);
}

TEST_F(SuccessionRace, AReadConfirmedAtTheEndIsNotServedFromALaterState) {
  commit(0, {change(1, voters(2)), end(2)});
  at(1).read(cluster_[1].env, rl::ReadMode::quorum, answer());
  cluster_[1].pump();
  emit(1, rl::ReadReady{{scripts_[1]->asked<rl::ReadBarrier>().at(0).id}, Index(2)});
  emit(0, rl::MembershipChanged{voters(2), Index(2), true});
  emit(0, rl::Committed{{noop(3)}});
  cluster_.pass(50ms, false);
  ASSERT_EQ(at(1).applied(), Index(3));
  EXPECT_EQ(answers_, 0) << "the new protocol may have acknowledged more";
}

TEST_F(SuccessionRace, AReadFromAnIndexKeepsWaitingForIt) {
  at(0).read_from(cluster_[0].env, Index(3), answer());
  commit(0, {change(1, voters(1)), end(2)});
  EXPECT_EQ(answers_, 0);
  commit(0, {noop(3)});
  EXPECT_EQ(answers_, 1);
}

TEST_F(SuccessionRace, ALateMemberBeginsWithTheEpochThatTheSenderOfItsStateKnew) {
  commit(0, {end(1, {0, "old", "new", voters(2).members, voters(2)})});
  scripts_[0]->known = Epoch(40);
  emit(0, rl::MembershipChanged{voters(2), Index(), true});
  commit(0, {noop(2)});
  at(0).receive(cluster_[0].env, NodeId(2), codec::encode(Frame(AskRest{0, Index()})));
  cluster_.pass(1s, false);
  ASSERT_EQ(at(1).applied(), Index(2));
  EXPECT_EQ(scripts_[1]->known, Epoch(40));
  for (const bool wrote : {false, true}) {
    if (wrote) write(1, AppendEntries{{noop(3)}});
    cluster_[1].crash();
    cluster_.restart(1);
    EXPECT_EQ(scripts_[1]->known, Epoch(40)) << wrote;
  }
  Epoch passed_on;
  cluster_.passes = [&](NodeId, NodeId, const Bytes& bytes) {
    const auto frame = codec::decode<Frame>(bytes).value();
    if (const auto* chunk = std::get_if<SnapshotChunk>(&frame)) passed_on = chunk->known_epoch;
    return false;
  };
  scripts_[1]->known = {};
  emit(1, rl::SendSnapshot{NodeId(1), Epoch()});
  EXPECT_EQ(passed_on, Epoch(40)) << "whatever its own protocol knows";
  emit(1, rl::Committed{{noop(3)}});
  Entry back = end(4);
  back.payload = codec::encode(
      CommandBatch{{command(9, 2, codec::encode(Succession{1, "new", "old"}).view())}, NodeId(1)});
  commit(1, {back});
  ASSERT_EQ(at(1).generation().number, 2U);
  EXPECT_EQ(scripts_[1]->known, Epoch()) << "each generation counts its own epochs";
}

TEST_F(SuccessionRace, ASenderChoosesNoEpochForAGenerationThatHasNotBegun) {
  commit(0, {end(1, {0, "old", "new", voters(2).members, voters(2)})});
  scripts_[0]->known = Epoch(40);
  cluster_.passes = [](NodeId, NodeId, const Bytes& bytes) {
    return !std::holds_alternative<Rest>(codec::decode<Frame>(bytes).value());
  };
  emit(0, rl::SendSnapshot{NodeId(2), Epoch()});
  cluster_.pass(1s, false);
  ASSERT_EQ(at(1).generation().number, 1U);
  EXPECT_EQ(scripts_[1]->known, Epoch());
}

TEST_F(SuccessionRace, ARepairedLogGetsNoEpochOfAnEarlierGeneration) {
  storage::MemoryHome home;
  {
    State state(home, home.open_live().value(), std::make_unique<TextModel>());
    ASSERT_TRUE(state.apply({change(1, voters(3))}, NodeId(1), 1));
    ASSERT_TRUE(state.engine().flush());
  }
  const auto epoch_in = [&](std::uint64_t generation) {
    const rl::Rejoin cut = [](NodeId, const auto&, const auto& state) {
      return std::expected<std::vector<Write>, std::string>(std::in_place, 1, SnapshotTaken{state.value()});
    };
    const Bytes record = codec::encode(GenerationRecord{{generation, "old", {}}, {}});
    const auto writes = Replica::rejoin(home, NodeId(1), {{generation_key, record}}, cut);
    return std::get<SnapshotTaken>(writes.value().at(0)).meta.epoch;
  };
  EXPECT_EQ(epoch_in(0), Epoch(9));
  EXPECT_EQ(epoch_in(2), Epoch());
}

}  // namespace
}  // namespace quorate::replica::testing
