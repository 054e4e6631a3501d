// Known attacks, scripted against whole clusters of four.
#include "replog/byzantine/screen.h"
#include "replog/byzantine/test_serving.h"
#include "replog/pbft/test_replica.h"

namespace quorate::byzantine {
struct WithPbft {
  using Message = pbft::Message;
  static constexpr auto make = pbft::make_pbft;
};
INSTANTIATE_TYPED_TEST_SUITE_P(Pbft, Serving, WithPbft, );
}  // namespace quorate::byzantine

namespace quorate::pbft {
namespace {

using Cluster = byzantine::TestCluster<Message>;
using testing::ElementsAre;
using testing::IsEmpty;

// The primary proposes two values for one slot, and helps one replica alone to execute the first.
TEST(PbftAttacks, AnEquivocatingPrimarySplitsNothing) {
  Cluster cluster(make_pbft);
  cluster.stop(n1);
  const Bytes attack = command(n1, 1, "attack");
  cluster.say(n1, {n3, n4}, proposal(n1, Epoch(1), Index(1), {attack}));
  cluster.say(n1, {n2}, proposal(n1, Epoch(1), Index(1), {command(n1, 1, "retreat")}));
  cluster.say(n1, {n4}, Commit{Epoch(1), Index(1), digest_of(run_of(Epoch(1), Index(1), {attack}))});
  ASSERT_THAT(cluster.executed[n4], ElementsAre("attack"));
  ASSERT_THAT(cluster.executed[n3], IsEmpty());
  cluster.wait(20);
  for (const NodeId node : {n2, n3, n4}) EXPECT_THAT(cluster.executed[node], ElementsAre("attack"));
}

// One replica has executed a value and is cut off. The next primary denies that value and proposes another.
TEST(PbftAttacks, ANewPrimaryCanNotUndoACommit) {
  Cluster cluster(make_pbft);
  cluster.network = [](NodeId, NodeId to, Message& m) {
    return to == n1 || !std::holds_alternative<Commit>(m);
  };
  cluster.command(n1, "paid");
  ASSERT_THAT(cluster.executed[n1], ElementsAre("paid"));
  cluster.stop(n2);
  std::map<NodeId, ViewChange> changes;
  cluster.network = [&](NodeId from, NodeId to, Message& m) {
    if (const auto* told = std::get_if<ViewChange>(&m)) changes[from] = *told;
    return from != n1 && to != n1;
  };
  cluster.wait(6);
  ASSERT_EQ(changes.size(), 2U);
  const std::vector honest{changes[n3], changes[n4], change(n2, Epoch(2))};
  auto stripped = honest;
  for (ViewChange& each : stripped) each.prepared.clear();
  const Bytes other = command(n2, 1, "unpaid", Epoch(2));
  for (const auto& told : {stripped, std::vector{honest.back()}, honest}) {
    cluster.say(n2, {n3, n4}, new_view(n2, Epoch(2), told));
    cluster.say(n2, {n3, n4}, proposal(n2, Epoch(2), Index(1), {other}));
    cluster.say(n2, {n3, n4}, Commit{Epoch(2), Index(1), digest_of(run_of(Epoch(2), Index(1), {other}))});
  }
  cluster.network = {};
  cluster.wait(40);
  for (const NodeId node : {n1, n3, n4}) EXPECT_THAT(cluster.executed[node], ElementsAre("paid"));
}

// Castro, Liskov (1999), §4.2: the reason for the watermarks.
TEST(PbftAttacks, APrimaryCanNotExhaustTheSlots) {
  Cluster cluster(make_pbft);
  cluster.stop(n1);
  for (const Index slot : {Index(1ULL << 60U), Index(UINT64_MAX)})
    cluster.say(n1, {n2, n3, n4}, proposal(n1, Epoch(1), slot, {command(n1, 1, "far")}));
  cluster.command(n3, "near");
  cluster.wait(10);
  EXPECT_THAT(cluster.executed[n3], ElementsAre("near"));
}

// The traitor n4 commits to n2 alone, and n3 has left the view. Only the primary can ask for a change.
TEST(PbftAttacks, AStalledPrimaryGivesUpItsOwnView) {
  Cluster cluster(make_pbft);
  cluster.network = [](NodeId from, NodeId to, Message& m) {
    if (to == n3) return false;
    return from != n4 || to == n2 || std::holds_alternative<Prepare>(m);
  };
  cluster.command(n3, "wanted");
  cluster.stop(n4);
  cluster.wait(6);
  ASSERT_THAT(cluster.executed[n2], ElementsAre("wanted"));
  cluster.network = {};
  cluster.wait(60);
  for (const NodeId node : {n1, n3}) EXPECT_THAT(cluster.executed[node], ElementsAre("wanted"));
}

struct PaddedValue {
  Epoch view;
  Request request;
  Bytes padding;
};
BOOST_DESCRIBE_STRUCT(PaddedValue, (), (view, request, padding))

TEST(PbftAttacks, APrimaryCanNotInflateARun) {
  const std::string megabyte(1U << 20U, 'x');
  const Bytes large = command(n1, 1, megabyte);
  const Bytes padded = codec::encode(
      PaddedValue{Epoch(1), codec::decode<Value>(command(n1, 1, "a"))->request, Bytes::copy(megabyte)});
  TestReplica replica(n4);
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {large, large}));
  replica.receive(n1, proposal(n1, Epoch(1), Index(1), {padded}));
  EXPECT_THAT(replica.sent<Prepare>(), IsEmpty());
  const auto passes = [](const Message& m) { return byzantine::Screen::passes<Message>(codec::encode(m)); };
  EXPECT_TRUE(passes(Values{{large}}));
  EXPECT_FALSE(passes(Values{std::vector<Bytes>(200'000)}));
  EXPECT_FALSE(passes(Commit{Epoch(1), Index(1), megabyte}));
  EXPECT_FALSE(passes(Prepare{Epoch(1), Index(1), "run", large}));
}

}  // namespace
}  // namespace quorate::pbft
