#include "cluster/witnesses.h"

#include <gmock/gmock.h>

#include "cluster/test_pool.h"

namespace quorate::cluster {
namespace {

using testing::HasSubstr;

NodeId join_as_a_witness(TestPool& pool, char zone) {
  const NodeId id(pool.atlas.nodes().size() + 1);
  Machine machine = TestPool::machine(id.value, zone);
  machine.witness_of = {"p", "q"};
  pool.must(Admit{id, machine});
  return id;
}

std::size_t witnesses_of(const Atlas& atlas, const KeyspaceRow& row) {
  return static_cast<std::size_t>(
      std::ranges::count_if(row.seats, [&](const Seat& seat) { return at_a_witness(atlas, seat.id); }));
}

TEST(Witnesses, SitOnlyWhereTheirZoneHasNoOtherNode) {
  TestPool pool("aabb");
  const KeyspaceRow& row = pool.create("k");
  const NodeId beside = join_as_a_witness(pool, 'a');
  pool.settle();
  EXPECT_EQ(pool.load(beside), 0);
  const NodeId third = join_as_a_witness(pool, 'c');
  pool.settle();
  EXPECT_NE(pool.atlas.seat_at(row, third), nullptr);
  EXPECT_NE(pool.atlas.seat_at(pool.create("later"), third), nullptr);
  pool.join('c');
  pool.settle();
  EXPECT_EQ(pool.load(third), 0);
}

TEST(Witnesses, AreAMinorityAndFollowOnlyWhatTheyCan) {
  TestPool pool("ab");
  join_as_a_witness(pool, 'c');
  join_as_a_witness(pool, 'd');
  EXPECT_EQ(witnesses_of(pool.atlas, pool.create("two", 2)), 0U);
  const KeyspaceRow& three = pool.create("three", 0);
  EXPECT_EQ(three.seats.size(), 3U);
  EXPECT_EQ(witnesses_of(pool.atlas, three), 1U);
  EXPECT_THAT(pool.ask(Create{{.name = "four", .protocol = "p", .replicas = 4}}), HasSubstr("3 take"));
  pool.must(Create{{.name = "other", .protocol = "r"}});
  pool.must(Create{{.name = "whole", .protocol = "p", .needs_states = true}});
  pool.settle();
  for (const char* name : {"other", "whole"}) EXPECT_EQ(pool.atlas.keyspace_named(name)->seats.size(), 2U);
  EXPECT_THAT(pool.ask(Amend{.serial = three.serial, .protocol = "r"}), HasSubstr("has a witness"));
  pool.must(Amend{.serial = three.serial, .protocol = "q"});
  const KeyspaceRow& two = *pool.atlas.keyspace_named("two");
  EXPECT_THAT(pool.ask(Move{two.serial, two.version, NodeId(3), two.seats[0].id}), HasSubstr("is a witness"));
}

TEST(Witnesses, GoFirstWhenAKeyspaceShrinks) {
  TestPool pool("aa");
  join_as_a_witness(pool, 'c');
  const KeyspaceRow& row = pool.create("k");
  pool.must(Amend{.serial = row.serial, .replicas = 2});
  pool.settle();
  EXPECT_EQ(row.seats.size(), 2U);
  EXPECT_EQ(witnesses_of(pool.atlas, row), 0U);
}

TEST(Witnesses, StayWhileAFullVoterIsAway) {
  TestPool pool("ab");
  const NodeId old = join_as_a_witness(pool, 'c');
  const KeyspaceRow& row = pool.create("k");
  join_as_a_witness(pool, 'c');
  pool.must(SetDuty{old, Duty::draining});
  pool.settle({{NodeId(2)}, {NodeId(2)}, {}});
  EXPECT_NE(pool.atlas.seat_at(row, old), nullptr);
  pool.settle();
  EXPECT_EQ(pool.atlas.seat_at(row, old), nullptr);
  EXPECT_EQ(row.seats.size(), 3U);
}

TEST(Witnesses, AreNeverLeftAlone) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Rng rng(seed);
    TestPool pool("ab");
    for (int step = 0; step < 40; ++step) {
      const auto zone = static_cast<char>('a' + rng.below(4));
      if (rng.chance(0.3)) rng.chance(0.6) ? join_as_a_witness(pool, zone) : pool.join(zone);
      const auto replicas = static_cast<std::uint32_t>(rng.between(1, 5));
      (void)pool.ask(Create{{.name = "k" + std::to_string(step), .protocol = "p", .replicas = replicas}});
      (void)pool.ask(
          Amend{.serial = rng.between(2, pool.atlas.head().last_serial + 1), .replicas = replicas});
      const NodeId any(rng.between(1, pool.atlas.nodes().size()));
      if (rng.chance(0.2)) (void)pool.ask(SetDuty{any, rng.chance(0.5) ? Duty::leaving : Duty::draining});
      if (rng.chance(0.5)) continue;
      pool.settle(rng.chance(0.3) ? Health{{any}, {any}, {any}} : Health());
      for (const auto& [serial, row] : pool.atlas.keyspaces()) {
        if (serial == directory_serial) continue;
        ASSERT_LT(witnesses_of(pool.atlas, row), row.seats.size()) << seed;
      }
    }
  }
}

}  // namespace
}  // namespace quorate::cluster
