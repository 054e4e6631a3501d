// Two data centres, and a witness at a third site.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "registry/registry.h"
#include "replica/far/witness_mark.h"
#include "sim/far/expanse.h"

namespace quorate::sim::far {
namespace {

constexpr std::uint32_t third = 2;

class WithAWitness : public testing::TestWithParam<const char*> {
 protected:
  static far::Setup sites(std::uint64_t seed = 1) {
    const auto tune = [](std::uint32_t slot, node::KeyspaceConfig& own) {
      own.replica.far.witness = slot == third;
      own.settings.keep_entries = 2;  // so that logs are cut all the time
      own.replica.flush_after_entries = slot == third ? 5 : 30;
    };
    return {.protocol = *registry::find(GetParam()),
            .seed = seed,
            .regions = *parse_regions("virginia,ohio,virginia"),
            .tune = tune};
  }
  // The first site leads, and the second flushes only when it is asked to.
  static far::Setup with_an_idle_flusher() {
    far::Setup setup = sites();
    setup.tune = [tune = setup.tune](std::uint32_t slot, node::KeyspaceConfig& own) {
      tune(slot, own);
      own.replica.far.priority = slot == 0 ? 1 : 0;
      if (slot == 1) own.replica.flush_after_entries = 1'000'000;
    };
    return setup;
  }
  // Where the log on the witness's disk begins.
  static Index cut_of_the_witness(Expanse& expanse) {
    expanse.kill(third);
    expanse.start(third);
    const auto& cut = expanse.found[third].snapshot;
    return cut ? cut->index : Index();
  }
  static void write_for_a_second(Expanse& expanse) {
    EXPECT_TRUE(expanse.run_until([&] { return expanse.leader() == 0U; }, 20s));
    expanse.load(0, 20ms);
    expanse.run(1s);
    expanse.stop_loads();
    expanse.run(1s);
  }
  static std::uint32_t full_leader(Expanse& expanse) {
    EXPECT_TRUE(expanse.run_until([&] { return expanse.leader().value_or(third) != third; }, 20s));
    return expanse.leader().value_or(0);
  }
};
INSTANTIATE_TEST_SUITE_P(, WithAWitness, testing::Values("raft", "multi_paxos", "zab"),
                         [](const auto& each) { return each.param; });

TEST_P(WithAWitness, EachSiteMayBeLostAndTheWitnessKeepsNoRow) {
  Expanse expanse(sites());
  expanse.load(0, 50ms);
  expanse.load(1, 50ms);
  for (std::uint32_t lost = 0; lost < 3; ++lost) {
    expanse.run(2s);
    expanse.black_out(lost);
    EXPECT_TRUE(expanse.until_next_write(3s)) << lost;
    expanse.run(1s);
    EXPECT_NE(expanse.leader(), third);
    expanse.start(lost);
  }
  EXPECT_EQ(expanse.verdict(), "");
  EXPECT_GE(expanse.rows(0), expanse.acks.size());
  EXPECT_EQ(expanse.rows(third), 0U);
}

TEST_P(WithAWitness, TheLeaderDiesWhileTheOtherFullMemberIsBehind) {
  Expanse expanse(sites());
  expanse.run(2s);
  const std::uint32_t leader = full_leader(expanse);
  const std::uint32_t other = 1 - leader;
  expanse.load(leader, 20ms);
  expanse.run(1s);
  const Index has = expanse.keyspace(other).replica().committed();
  expanse.black_out(other);
  expanse.run(2s);
  ASSERT_GT(expanse.keyspace(third).status().flushed, has + 50);
  expanse.black_out(leader);
  expanse.black_out(third);  // the tail is on its disk
  expanse.start(third);
  EXPECT_LE(expanse.found[third].snapshot.value_or(SnapshotMeta()).index, has);
  expanse.start(other);
  expanse.load(other, 20ms);
  EXPECT_TRUE(expanse.until_next_write(5s));
  EXPECT_EQ(full_leader(expanse), other);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(WithAWitness, TheTailBeginsWhereTheSlowestFullMemberHasFlushed) {
  Expanse expanse(with_an_idle_flusher());
  write_for_a_second(expanse);
  expanse.keyspace(1).checkpoint();
  expanse.machine(1).settle();
  write_for_a_second(expanse);
  const Index slowest = expanse.keyspace(1).status().flushed;
  ASSERT_GT(expanse.keyspace(third).status().flushed, slowest + 30);
  const Index cut = cut_of_the_witness(expanse);
  EXPECT_GT(cut, Index(30));
  EXPECT_LE(cut, slowest);
}

TEST_P(WithAWitness, FullMembersFlushUpToAStateThatTheWitnessWasSent) {
  Expanse expanse(with_an_idle_flusher());
  expanse.run(2s);
  expanse.black_out(third);
  write_for_a_second(expanse);
  ASSERT_EQ(expanse.keyspace(1).status().flushed, Index());
  expanse.start(third);
  expanse.run(3s);
  const Index cut = cut_of_the_witness(expanse);
  ASSERT_GT(cut, Index(30));
  EXPECT_GE(expanse.keyspace(1).status().flushed, cut);
}

TEST_P(WithAWitness, AWitnessWhoseLogIsFullHasTheOthersFlush) {
  Expanse expanse(with_an_idle_flusher());
  write_for_a_second(expanse);
  const Index applied = expanse.keyspace(third).replica().applied();
  expanse.keyspace(third).checkpoint();
  expanse.machine(third).settle();
  expanse.run(2s);
  EXPECT_GE(expanse.keyspace(1).status().flushed, applied);
  EXPECT_GE(cut_of_the_witness(expanse), applied);
}

TEST_P(WithAWitness, AWitnessWhoseLogStaysFullGivesUpItsTail) {
  for (const Duration pressed_for : {Duration(3s), Duration(12s)}) {
    Expanse expanse(with_an_idle_flusher());
    expanse.run(2s);
    expanse.black_out(1);
    write_for_a_second(expanse);
    for (const Moment end = expanse.now() + pressed_for; expanse.now() < end; expanse.run(1s)) {
      expanse.keyspace(third).checkpoint();
      expanse.machine(third).settle();
    }
    EXPECT_EQ(cut_of_the_witness(expanse) > Index(30), pressed_for > 10s);
    expanse.start(1);
    EXPECT_EQ(expanse.verdict(), "");
  }
}

TEST_P(WithAWitness, AWitnessWhoseLogStaysFullKeepsTheLastCopy) {
  Expanse expanse(with_an_idle_flusher());
  expanse.run(2s);
  expanse.black_out(1);
  write_for_a_second(expanse);
  expanse.black_out(0);
  for (int second = 0; second < 15; ++second) {
    expanse.keyspace(third).checkpoint();
    expanse.machine(third).settle();
    expanse.run(1s);
  }
  EXPECT_EQ(cut_of_the_witness(expanse), Index());
  expanse.start(1);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(WithAWitness, ARepairKeepsTheMarkOfAWitness) {
  Expanse expanse(sites());
  expanse.load(0, 20ms);
  expanse.run(3s);
  expanse.kill(third);
  expanse.drive(third).lose_state("far");
  expanse.start(third);
  EXPECT_THAT(expanse.said, testing::Contains(testing::HasSubstr("REPAIR")));
  EXPECT_THAT(expanse.found[third].records[replica::generation_key].str(),
              testing::HasSubstr(std::string(replica::witness_mark)));
  expanse.run(5s);
  expanse.black_out(1);
  EXPECT_TRUE(expanse.until_next_write(5s)) << "it votes again";
  EXPECT_EQ(expanse.rows(third), 0U);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(WithAWitness, AWitnessThatIsFarBehindIsSentNoRows) {
  Expanse expanse(sites());
  expanse.run(2s);
  const std::uint32_t leader = full_leader(expanse);
  expanse.black_out(third);
  expanse.load(leader, 20ms, 4096);
  expanse.run(2s);
  expanse.stop_loads();
  expanse.run(1s);
  const std::uint64_t before = expanse.bytes_to[third];
  expanse.start(third);
  expanse.run(2s);
  EXPECT_EQ(expanse.keyspace(third).replica().applied(), expanse.keyspace(leader).replica().applied());
  EXPECT_EQ(expanse.rows(third), 0U);
  EXPECT_LT(expanse.bytes_to[third] - before, expanse.acks.size() * 4096 / 2);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(WithAWitness, AWitnessJoinsAClusterWhoseLogWasCut) {
  far::Setup setup = sites();
  setup.joiner = true;
  Expanse expanse(setup);
  expanse.load(0, 10ms);
  expanse.run(2s);
  for (const Role role : {Role::learner, Role::voter}) {
    const std::uint32_t leader = full_leader(expanse);
    const std::vector<Member> members{
        {NodeId(1), Role::voter, {}}, {NodeId(2), Role::voter, {}}, {NodeId(3), role, {}}};
    expanse.keyspace(leader).reconfigure({}, members, [](const auto& outcome) { EXPECT_TRUE(outcome); });
    expanse.machine(leader).settle();
    expanse.run(3s);
  }
  expanse.black_out(1);
  EXPECT_TRUE(expanse.until_next_write(3s));
  EXPECT_EQ(expanse.rows(third), 0U);
  EXPECT_EQ(expanse.verdict(), "");
}

TEST_P(WithAWitness, TheProtocolStaysWhileAFullMemberNeedsTheTail) {
  Expanse expanse(sites());
  expanse.run(2s);
  const std::uint32_t leader = full_leader(expanse);
  expanse.black_out(1 - leader);
  expanse.run(2s);
  bool refused = false;
  expanse.keyspace(leader).change_protocol(GetParam() == std::string("raft") ? "zab" : "raft",
                                           [&](const auto& outcome) { refused = !outcome; });
  EXPECT_TRUE(refused);
}

TEST_P(WithAWitness, NeitherKindOfMemberStartsOnTheDataOfTheOther) {
  for (const std::uint32_t changed : {0U, third}) {
    std::uint32_t swapped = 3;
    far::Setup setup = sites();
    setup.tune = [&, tune = setup.tune](std::uint32_t slot, node::KeyspaceConfig& own) {
      tune(slot, own);
      own.replica.far.witness = (slot == third) != (slot == swapped);
    };
    Expanse expanse(setup);
    expanse.load(0, 20ms);
    expanse.run(2s);
    swapped = changed;
    expanse.kill(changed);
    expanse.start(changed);
    EXPECT_THAT(expanse.verdict(), testing::HasSubstr("its data is that of a"));
  }
}

TEST_P(WithAWitness, NoAcknowledgedWriteIsLostWhateverStrikes) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Expanse expanse(sites(seed));
    Rng& rng = expanse.rng();
    expanse.load(0, 60ms);
    expanse.load(1, 60ms);
    for (int round = 0; round < 14; ++round) {
      const auto slot = static_cast<std::uint32_t>(rng.below(3));
      if (!expanse.machine(slot).up()) {
        expanse.start(slot);
      } else if (rng.chance(0.4)) {
        rng.chance(0.5) ? expanse.kill(slot) : expanse.black_out(slot);
      } else {
        rng.chance(0.5) ? expanse.cut(slot, (slot + 1) % 3) : expanse.network().heal();
      }
      expanse.run(rng.between(Duration(10ms), Duration(900ms)));
    }
    expanse.network().heal();
    for (std::uint32_t slot = 0; slot < 3; ++slot) {
      if (!expanse.machine(slot).up()) expanse.start(slot);
    }
    EXPECT_TRUE(expanse.until_next_write(10s)) << seed;
    EXPECT_EQ(expanse.verdict(), "") << seed;
    EXPECT_EQ(expanse.rows(third), 0U) << seed;
  }
}

}  // namespace
}  // namespace quorate::sim::far
