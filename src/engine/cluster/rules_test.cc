#include "cluster/rules.h"

#include <gmock/gmock.h>

#include "cluster/test_pool.h"

namespace quorate::cluster {
namespace {

using testing::HasSubstr;

TEST(Rules, ASeatOnlyGoesForward) {
  TestPool pool("aaa");
  const KeyspaceRow& row = pool.create("a");
  const NodeId seat = row.seats.front().id;
  pool.must(Move{.serial = row.serial, .as_of = row.version, .retire = seat});
  pool.must(Report{row.serial, {{seat, Stage::voting}}});
  EXPECT_EQ(row.seat(seat)->stage, Stage::retiring);
  pool.must(Report{row.serial, {{seat, Stage::gone}}});
  pool.must(Report{row.serial, {{seat, Stage::voting}}});
  EXPECT_EQ(row.seat(seat), nullptr);
}

TEST(Rules, AKeyspaceComesBackToANodeOnAnotherSeat) {
  TestPool pool("aaa");
  const KeyspaceRow& row = pool.create("a");
  const NodeId seat = row.seats.front().id;
  const NodeId node = pool.atlas.node_of(seat);
  const Version planned = row.version;
  pool.must(Move{.serial = row.serial, .as_of = planned, .retire = seat});
  EXPECT_THAT(pool.ask(Move{row.serial, row.version, node}), HasSubstr("can not take"));
  pool.finish_moves();
  EXPECT_THAT(pool.ask(Move{row.serial, planned, node}), HasSubstr("changed since"));
  pool.must(Move{row.serial, row.version, node});
  EXPECT_NE(pool.atlas.seat_at(row, node)->id, seat);
}

TEST(Rules, OnlyAMinorityOfFailedReplicasRetires) {
  TestPool pool("aaa");
  const KeyspaceRow& row = pool.create("a");
  pool.must(Fail{row.serial, row.seats[0].id});
  EXPECT_THAT(pool.ask(Fail{row.serial, row.seats[1].id}), HasSubstr("can not be replaced"));
}

TEST(Rules, AMemberOfAFileStaysListedAsGone) {
  TestPool pool("aaa");
  pool.must(Adopt{{.name = "f"}, true});
  const KeyspaceRow& row = *pool.atlas.keyspace_named("f");
  pool.must(Report{row.serial, {{NodeId(1), Stage::voting}, {NodeId(2), Stage::voting}}});
  EXPECT_EQ(row.spec.replicas, 2U);
  EXPECT_THAT(pool.ask(SetDuty{NodeId(1), Duty::leaving}), HasSubstr("--movable"));
  EXPECT_THAT(pool.ask(Drop{row.serial}), HasSubstr("stays"));
  pool.must(Report{row.serial, {{NodeId(1), Stage::gone}}});
  pool.must(Report{row.serial, {{NodeId(1), Stage::voting}}});
  EXPECT_EQ(row.seat(NodeId(1))->stage, Stage::gone);
  EXPECT_EQ(pool.atlas.seat_at(row, NodeId(1)), nullptr);
  EXPECT_EQ(pool.atlas.node(NodeId(1))->duty, Duty::leaving);
}

TEST(Rules, ANewNodeTakesThePlaceOnlyOfADeadOne) {
  TestPool pool("aaa");
  Machine again = TestPool::machine(2, 'a');
  again.key = "another";
  EXPECT_THAT(pool.ask(Admit{NodeId(9), again}), HasSubstr("not known to be dead"));
  EXPECT_THAT(pool.ask(Admit{NodeId(2), again}), HasSubstr("another node has this id"));
  EXPECT_THAT(pool.ask(Describe{NodeId(2), again}), HasSubstr("another key"));
  pool.must(Admit{NodeId(9), again, {NodeId(2)}});
  EXPECT_EQ(pool.atlas.node_named("n2")->id, NodeId(9));
  EXPECT_THAT(pool.ask(SetDuty{NodeId(2), Duty::removed}), HasSubstr("still has a replica"));
  pool.settle();
  pool.must(SetDuty{NodeId(2), Duty::removed});
  EXPECT_THAT(pool.ask(Admit{NodeId(2), TestPool::machine(2, 'a')}), HasSubstr("was removed"));
}

TEST(Rules, NamesAndAddressesStayPlain) {
  TestPool pool("a");
  EXPECT_THAT(pool.ask(Create{{.name = "../a"}}), HasSubstr("letters"));
  EXPECT_THAT(pool.ask(Create{{.name = "(directory)"}}), HasSubstr("letters"));
  EXPECT_THAT(pool.ask(Admit{NodeId(5), {.name = "a\nb"}}), HasSubstr("letters"));
  EXPECT_THAT(pool.ask(Admit{NodeId(5), {.name = "a", .host = "\x1b[2J"}}), HasSubstr("printable"));
}

}  // namespace
}  // namespace quorate::cluster
