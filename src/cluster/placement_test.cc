#include "cluster/placement.h"

#include <gtest/gtest.h>

#include "cluster/test_pool.h"

namespace quorate::cluster {
namespace {

std::set<std::string> zones_of(const Atlas& atlas, const KeyspaceRow& row) {
  std::set<std::string> zones;
  for (const Seat& seat : row.seats) zones.insert(atlas.node(atlas.node_of(seat.id))->machine.zone);
  return zones;
}

TEST(Placement, ZonesCountMoreThanLoad) {
  TestPool pool("aaaab");
  for (int n = 0; n < 8; ++n)
    EXPECT_EQ(zones_of(pool.atlas, pool.create("k" + std::to_string(n))).size(), 2U);
  pool.join('c');
  pool.settle();
  for (const auto& [serial, row] : pool.atlas.keyspaces()) EXPECT_EQ(zones_of(pool.atlas, row).size(), 3U);
}

TEST(Placement, ANewNodeTakesItsShareAndNoMoreMoves) {
  TestPool pool("aaa");
  for (int n = 0; n < 40; ++n) pool.create("k" + std::to_string(n));
  const NodeId fresh = pool.join('a');
  const int moved = pool.settle();
  EXPECT_EQ(pool.load(fresh), moved);
  for (const auto& [id, row] : pool.atlas.nodes()) EXPECT_NEAR(pool.load(id), 123 / 4.0, 1);
}

TEST(Placement, ThreeThousandShardsSpreadOverThreeHundredNodesAndStayThere) {
  TestPool pool("abc");
  for (int n = 3; n < 200; ++n) pool.join(static_cast<char>('a' + n % 3));
  for (int n = 0; n < 3000; ++n) pool.create("k" + std::to_string(n));
  for (int n = 200; n < 300; ++n) pool.join(static_cast<char>('a' + n % 3));
  EXPECT_LE(pool.settle(), 3100) << "the newcomers' share is 3,000";
  for (const auto& [id, row] : pool.atlas.nodes()) EXPECT_NEAR(pool.load(id), 30, 1);
}

TEST(Placement, AnyPoolComesToRest) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Rng rng(seed);
    TestPool pool("abc");
    for (int step = 0; step < 40; ++step) {
      if (rng.chance(0.3)) pool.join(static_cast<char>('a' + rng.below(4)));
      (void)pool.ask(
          Create{{.name = "k" + std::to_string(step), .replicas = static_cast<std::uint32_t>(rng.below(6))}});
      if (rng.chance(0.1))
        (void)pool.ask(SetDuty{NodeId(rng.between(1, pool.atlas.nodes().size())), Duty::draining});
    }
    pool.settle();
  }
}

TEST(Placement, ADeadNodeKeepsItsSeatsUntilItIsLostAndThereIsASpare) {
  TestPool pool("aaa");
  pool.create("a");
  const std::set<NodeId> one{NodeId(1)};
  EXPECT_EQ(pool.settle({one, one, one}), 0);
  EXPECT_EQ(pool.load(NodeId(1)), 2);
  const NodeId spare = pool.join('a');
  EXPECT_EQ(pool.settle({one, one, {}}), 0);
  EXPECT_EQ(pool.settle({one, one, one}), 2);
  EXPECT_EQ(pool.load(NodeId(1)), 0);
  EXPECT_EQ(pool.load(spare), 2);
}

TEST(Placement, AKeyspaceWithoutAQuorumIsLeftAlone) {
  TestPool pool("aaa");
  pool.create("a");
  pool.join('a');
  const std::set<NodeId> two{NodeId(1), NodeId(2)};
  EXPECT_TRUE(plan(pool.atlas, {two, two, two}).empty());
}

// Without it the others would be one dead and one alive, and the leader would refuse for ever.
TEST(Placement, ASeatThatCanNotRetireGetsASuccessorFirst) {
  TestPool pool("aaa");
  const KeyspaceRow& row = pool.create("a");
  const NodeId spare = pool.join('a');
  pool.must(Fail{row.serial, pool.atlas.seat_at(row, NodeId(2))->id});
  const std::set<NodeId> one{NodeId(1)};
  EXPECT_EQ(plan(pool.atlas, {one, one, {}}), std::vector({Move{row.serial, row.version, spare}}));
}

TEST(Placement, ANewKeyspaceAvoidsNodesThatDoNotAnswer) {
  const TestPool pool("abcd");
  EXPECT_EQ(place(pool.atlas, 3, {NodeId(2)}), std::vector({NodeId(1), NodeId(3), NodeId(4)}));
  EXPECT_EQ(place(pool.atlas, 4, {NodeId(2)}).back(), NodeId(2));
}

}  // namespace
}  // namespace quorate::cluster
