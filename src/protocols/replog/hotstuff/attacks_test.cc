// Known attacks, scripted against whole clusters of four.
#include "replog/byzantine/screen.h"
#include "replog/byzantine/test_serving.h"
#include "replog/hotstuff/test_replica.h"

namespace quorate::byzantine {
struct WithHotStuff {
  using Message = hotstuff::Message;
  static constexpr auto make = hotstuff::make_hotstuff;
};
INSTANTIATE_TYPED_TEST_SUITE_P(HotStuff, Serving, WithHotStuff, );
}  // namespace quorate::byzantine

namespace quorate::hotstuff {
namespace {

using Cluster = byzantine::TestCluster<Message>;
using testing::ElementsAre;
using testing::IsEmpty;

// n1 is the traitor. It can use only the votes that honest replicas really send.
class HotStuffAttacks : public testing::Test {
 protected:
  HotStuffAttacks() {
    cluster.stop(n1);
    cluster.network = [this](NodeId from, NodeId, Message& m) {
      if (const auto* vote = std::get_if<Vote>(&m)) voters[vote->block].insert(from);
      return true;
    };
  }
  Certificate lead(const Block& block, const std::vector<NodeId>& to) {
    cluster.say(n1, to, Proposal{codec::encode(block), {}});
    auto& all = voters[name(block)];
    all.insert(n1);
    return certificate(block, {all.begin(), all.end()});
  }
  Certificate chain(const std::string& text, std::uint64_t length, const std::vector<NodeId>& to) {
    Certificate last = lead(block_on(beginning, Epoch(1), {command(n1, 1, text)}), to);
    while (last.view.value < length) last = lead(block_on(last, last.view.next()), to);
    return last;
  }

  Cluster cluster{make_hotstuff};
  std::map<Digest, std::set<NodeId>> voters;
};

TEST_F(HotStuffAttacks, AnEquivocatingLeaderSplitsNothing) {
  chain("attack", 1, {n2, n3});
  chain("retreat", 4, {n3, n4});
  chain("attack", 4, {n2, n3});
  cluster.wait(30);
  for (const NodeId node : {n2, n3, n4}) EXPECT_THAT(cluster.executed[node], ElementsAre("attack"));
}

// The leader shows the third certificate to one replica, which executes. The others go on without it.
TEST_F(HotStuffAttacks, AHiddenCommitSurvivesTheNextLeader) {
  lead(block_on(chain("paid", 3, {n3, n4}), Epoch(4)), {n4});
  ASSERT_THAT(cluster.executed[n4], ElementsAre("paid"));
  cluster.network = [](NodeId from, NodeId to, Message&) { return from != n4 && to != n4; };
  cluster.command(n2, "next");
  cluster.say(n1, {n2}, wish(n1, Epoch(Options().turn + 1)));
  cluster.wait(8);
  ASSERT_EQ(cluster.leader[n3], n2);
  cluster.network = {};
  cluster.wait(40);
  for (const NodeId node : {n2, n3, n4}) EXPECT_THAT(cluster.executed[node], ElementsAre("paid", "next"));
}

// The forking attack: the leader builds on older certificates, so that blocks pile up and none commits.
TEST_F(HotStuffAttacks, ALeaderCanNotForkWithinItsTurn) {
  const Certificate certified = chain("a", 1, {n2, n3, n4});
  cluster.say(n1, {n2, n3, n4}, News{{}, certified, {}});
  EXPECT_EQ(lead(block_on(beginning, Epoch(2)), {n2, n3, n4}).votes.size(), 1U);
  EXPECT_EQ(lead(block_on(certified, Epoch(2)), {n2, n3, n4}).votes.size(), 4U);
}

TEST_F(HotStuffAttacks, ALeaderCanNotInflateABlock) {
  const auto votes_for = [&](std::size_t copies, const hotstuff::Request& request) {
    return lead(block_on(beginning, Epoch(1), std::vector(copies, request)), {n2}).votes.size() - 1;
  };
  EXPECT_EQ(votes_for(Block::most_requests + 1, command(n1, 1, "")), 0U);
  EXPECT_EQ(votes_for(3, command(n1, 1, std::string(1U << 20U, 'x'))), 0U);
  EXPECT_EQ(votes_for(1, command(NodeId(9), 1, "of no member")), 0U);
  EXPECT_EQ(votes_for(Block::most_requests, command(n1, 1, "")), 1U);
  const Block swelling = block_on(beginning, Epoch(1), std::vector<hotstuff::Request>(100'000));
  EXPECT_FALSE(byzantine::Screen::passes<Block>(codec::encode(swelling)));
}

}  // namespace
}  // namespace quorate::hotstuff
