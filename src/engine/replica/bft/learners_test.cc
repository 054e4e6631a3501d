// Learners under Byzantine protocols. Node 5 is one.
#include "replica/bft/test_keyspace.h"

namespace quorate::replica::testing {
namespace {

struct Learners : ::testing::TestWithParam<std::string> {
  void add_learner() {
    for (const std::size_t i : {1U, 2U}) cluster.toggle(i, 5, Role::learner);
    cluster.pass(200ms);
  }
  Keyspace cluster{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Both, Learners, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

TEST_P(Learners, OneCountsOnlyOnceItHasTheData) {
  cluster.pass(500ms);
  cluster[3].crash();  // five voters could not do without it and the newcomer
  add_learner();
  cluster.passes = [](NodeId, NodeId, Bytes& frame) {
    return !std::holds_alternative<Offer>(codec::decode<Frame>(frame).value());
  };
  cluster.add();
  const auto before = cluster.acknowledged.size();
  cluster.pass(1s);
  EXPECT_GT(cluster.acknowledged.size(), before + 50);
  cluster.promote(1);
  EXPECT_EQ(cluster.changes.back(), to_string(Failure::not_ready));
  EXPECT_THAT(cluster.at(1).relies_on(), ::testing::Contains(learners_ability));
  cluster.passes = nullptr;
  cluster.pass(3s);
  bool written = false;
  cluster.at(4).propose(cluster[4].env, Bytes::literal("learnt "),
                        [&](const auto& done) { written = !!done; });
  cluster.pass(100ms);
  EXPECT_TRUE(written);
  for (const std::size_t i : {1U, 2U}) cluster.promote(i);
  cluster.pass(500ms);
  EXPECT_EQ(cluster.changes.back(), "done");
  EXPECT_THAT(cluster.at(1).status().membership.voters(), ::testing::SizeIs(5));
  EXPECT_THAT(cluster.at(1).relies_on(), ::testing::IsEmpty());
  cluster.restart(3);
  cluster.expect_whole();
}

TEST_P(Learners, TheirWordChangesNothing) {
  cluster.pass(100ms);
  add_learner();
  cluster.add();
  cluster.pass(2s);
  const Succession motion{1, GetParam(), "raft"};
  const CommandBatch batch{{{{NodeId(5), 1, 1000}, 0, codec::encode(motion)}}, NodeId(5)};
  const SignedEntry entry{NodeId(5), {}, codec::encode(batch)};
  cluster.at(4).protocol().step(cluster[4].env,
                                Ask<rl::Request>{rl::Propose{1U << 30U, {codec::encode(entry)}}});
  cluster.change(1, "raft");
  cluster.pass(500ms);
  EXPECT_EQ(cluster.at(1).generation().number, 1U);
  cluster.change(2, "raft");
  cluster.pass(500ms);
  EXPECT_EQ(cluster.at(4).generation().number, 2U);
}

TEST_P(Learners, ThereIsNoneBesideAnEarlierRelease) {
  cluster[1].lacked_ability = learners_ability;
  cluster.toggle(1, 5, Role::learner);
  EXPECT_THAT(cluster.changes, ::testing::ElementsAre(to_string(Failure::invalid)));
}

TEST(LearnersAndTheCouncil, TheirReportsDoNotCount) {
  const Membership members{{{NodeId(1), Role::voter, {}}, {NodeId(2), Role::learner, {}}}, {}, {}};
  Council council;
  council.hear(NodeId(2), {Reading{0, 1s}, {{1, "forged"}}}, members);
  EXPECT_EQ(council.time, 0s);
  EXPECT_THAT(council.keys, ::testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::replica::testing
