#include "cluster/placement.h"

#include <gtest/gtest.h>

#include "cluster/shard_groups.h"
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

TEST(Placement, ThreeThousandKeyspacesSpreadOverThreeHundredNodesAndStayThere) {
  TestPool pool("abc");
  for (int n = 3; n < 200; ++n) pool.join(static_cast<char>('a' + n % 3));
  for (int n = 0; n < 3000; ++n) pool.create("k" + std::to_string(n));
  for (int n = 200; n < 300; ++n) pool.join(static_cast<char>('a' + n % 3));
  EXPECT_LE(pool.settle(), 3100) << "the newcomers' share is 3,000";
  for (const auto& [id, row] : pool.atlas.nodes()) EXPECT_NEAR(pool.load(id), 30, 1);
}

void add_shard(TestPool& pool, std::uint64_t id, std::uint64_t bytes) {
  pool.must(Create{
      {.name = ShardGroup{directory_serial, id}.name(), .model = std::string(shard_model), .replicas = 3},
      {},
      bytes});
}

struct Share {
  double mebibytes = 0;
  int leads = 0;
};
std::map<NodeId, Share> shares_of(const Atlas& atlas) {
  std::map<NodeId, Share> shares;
  for (const auto& [id, row] : atlas.nodes()) shares[id] = {};
  for (const auto& [serial, row] : atlas.keyspaces()) {
    for (const Seat& seat : row.seats) {
      shares[atlas.node_of(seat.id)].mebibytes += static_cast<double>(row.bytes >> 20U);
      shares[atlas.node_of(seat.id)].leads += seat.id == row.leads ? 1 : 0;
    }
  }
  return shares;
}

TEST(Placement, ThreeThousandShardsSpreadOverThreeHundredNodesAndStayThere) {
  TestPool pool("abc");
  Rng rng(1);
  for (int n = 3; n < 200; ++n) pool.join(static_cast<char>('a' + n % 3));
  for (std::uint64_t n = 0; n < 3000; ++n) add_shard(pool, n, rng.between(64, 256) << 20U);
  for (int n = 200; n < 300; ++n) pool.join(static_cast<char>('a' + n % 3));
  EXPECT_LE(pool.settle(), 4500) << "the newcomers' share is 3,000, and unequal sizes take further moves";
  for (const auto& [id, share] : shares_of(pool.atlas)) {
    EXPECT_NEAR(share.mebibytes, 30 * 160, 320);
    EXPECT_NEAR(share.leads, 10, 2);
  }
}

TEST(Placement, ShardsMoveAwayFromThoseThatHaveGrown) {
  TestPool pool("aaaaaa");
  for (std::uint64_t n = 0; n < 24; ++n) add_shard(pool, n, 100U << 20U);
  EXPECT_EQ(pool.settle(), 0);
  for (const KeyspaceRow& row : pool.atlas.since(0).keyspaces) {
    if (is_shard(row) && pool.atlas.seat_at(row, NodeId(1)) != nullptr)
      pool.must(Amend{.serial = row.serial, .bytes = 300U << 20U});
  }
  EXPECT_GT(pool.settle(), 0);
  for (const auto& [id, share] : shares_of(pool.atlas)) {
    EXPECT_NEAR(share.mebibytes, 2400, 300);
    EXPECT_NEAR(share.leads, 4, 1);
  }
}

TEST(Placement, ShardsDoNotCrowdOtherKeyspacesOut) {
  TestPool pool("aaaa");
  add_shard(pool, 1, 1U << 30U);
  for (int n = 0; n < 40; ++n) pool.create("k" + std::to_string(n));
  pool.settle();
  for (const auto& [id, row] : pool.atlas.nodes()) EXPECT_NEAR(pool.load(id), 32, 1);
}

TEST(Placement, EachOtherNodeGetsAGatewayWhichMayBecomeAVoter) {
  TestPool pool("aaaaa");
  const KeyspaceRow& row = pool.create("a");
  const auto gateways = [&] { return std::ranges::count_if(row.seats, &Seat::gateway); };
  pool.must(Amend{.serial = row.serial, .gateways = true});
  pool.settle();
  EXPECT_EQ(gateways(), 2);
  EXPECT_FALSE(row.moving());
  const std::uint64_t seats = pool.atlas.head().last_seat;
  pool.must(Amend{.serial = row.serial, .replicas = 4});
  pool.settle();
  EXPECT_EQ(row.count(Stage::voting), 4U);
  EXPECT_EQ(pool.atlas.head().last_seat, seats) << "the gateway has the data";
  const std::set<NodeId> away{pool.atlas.node_of(std::ranges::find_if(row.seats, &Seat::gateway)->id)};
  pool.settle({away, away, {}});
  EXPECT_EQ(gateways(), 1);
  pool.settle({away, away, away});
  EXPECT_EQ(gateways(), 0);
  pool.settle();
  EXPECT_EQ(gateways(), 1);
  pool.must(Amend{.serial = row.serial, .pinned = true});
  pool.settle();
  EXPECT_EQ(gateways(), 0);
  pool.must(Amend{.serial = row.serial, .pinned = false});
  pool.settle();
  pool.must(Amend{.serial = row.serial, .gateways = false});
  pool.settle();
  EXPECT_EQ(row.seats.size(), 4U);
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

TEST(Placement, AFullNodeGetsNoSeatUnlessThereIsNoOther) {
  TestPool pool("aaa");
  for (const char* name : {"a", "b", "c", "d"}) pool.create(name);
  const NodeId full = pool.join('a');
  const Health health{.full = {full}};
  EXPECT_EQ(pool.settle(health), 0);
  EXPECT_EQ(nodes_to_avoid(pool.atlas, health, {.name = "e"}, {}), std::set{full});
  EXPECT_TRUE(nodes_to_avoid(pool.atlas, health, {.name = "e", .replicas = 4}, {}).empty());
  EXPECT_GT(pool.settle(), 0) << "it has room again";
}

TEST(Placement, AKeyspaceKeepsOrGetsAReplicaWhereItsLeaderIsPinned) {
  for (const std::string wanted : {"n3", "n5", "east"}) {
    TestPool pool("aaa");
    for (const char* name : {"a", "b", "c", "d", "e", "f"}) pool.create(name);
    pool.join('a');
    const NodeId last = pool.join('a');
    const NodeId leader = wanted == "n3" ? NodeId(3) : last;
    const Health health{.regions = {{last, "east"}}};
    const LeaderPin pin = [&](const Spec& spec) { return spec.protocol == "p" ? wanted : ""; };
    for (int round = 0; round < 100; ++round) {
      for (const Move& move : plan(pool.atlas, health, pin)) pool.must(move);
      pool.finish_moves();
    }
    EXPECT_TRUE(plan(pool.atlas, health, pin).empty()) << wanted;
    const Spec late{.name = "late", .protocol = "p", .replicas = 1};
    const auto avoid = nodes_to_avoid(pool.atlas, health, late, pin);
    pool.must(Create{late, {avoid.begin(), avoid.end()}});
    for (const auto& [serial, row] : pool.atlas.keyspaces())
      EXPECT_TRUE(serial == directory_serial || pool.atlas.seat_at(row, leader) != nullptr)
          << wanted << row.spec.name;
  }
}

}  // namespace
}  // namespace quorate::cluster
