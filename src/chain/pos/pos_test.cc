#include "chain/pos/pos.h"

#include <gmock/gmock.h>

#include "chain/cheating.h"
#include "chain/test_member.h"

namespace quorate::pos {
namespace {

class Validator final : public chain::test::Member<ProofOfStake> {
 public:
  explicit Validator(const std::vector<std::uint64_t>& stakes)
      : Member(chain::test::settings_of(1, stakes), Recovered()) {}
  using ProofOfStake::proposer;
  using ProofOfStake::tick;

  chain::Block grow() {
    chain::Block block = block_of(proposer(head(), ++slot));
    seal(block, slot);
    EXPECT_TRUE(follows(block));
    return block;
  }
  void vote_of(std::uint64_t node, const Checkpoint& source, const Checkpoint& target) {
    Vote vote{NodeId(node), source, target, {}};
    sign(vote);
    hear(chain::Word{codec::encode(Word(vote))});
  }
  [[nodiscard]] Checkpoint at(std::uint64_t height) const {
    return {height, Bytes::copy(ledger().at(height))};
  }
  [[nodiscard]] int wins_of_1000(std::uint64_t node) const {
    int wins = 0;
    for (std::uint64_t each = 1; each <= 1000; ++each) wins += proposer(head(), each) == NodeId(node) ? 1 : 0;
    return wins;
  }

  std::uint64_t slot = 0;
};

TEST(ProofOfStake, ProposersAreDrawnInProportionToTheirStake) {
  const Validator node({1, 3, 6, 0});
  EXPECT_NEAR(node.wins_of_1000(1), 100, 40);
  EXPECT_NEAR(node.wins_of_1000(3), 600, 60);
  EXPECT_EQ(node.wins_of_1000(4), 0);
}

TEST(ProofOfStake, OnlyTheWinnerOfASlotMayFillIt) {
  Validator node({1, 1, 1, 0});
  chain::Block block = node.block_of(NodeId(4));
  node.seal(block, 1);
  EXPECT_FALSE(node.follows(block));
  block.producer = node.proposer(node.head(), 1);
  EXPECT_FALSE(node.follows(block)) << "the signature is still that of node 4";
}

TEST(ProofOfStake, FinalityCountsStakeAndNotValidators) {
  Validator node({1, 1, 1, 1, 6});
  while (node.ledger().height() < 8) node.grow();
  for (const std::uint64_t voter : {2U, 3U, 4U, 5U}) {
    EXPECT_EQ(node.finalised(), 0U);
    node.vote_of(voter, node.at(0), node.at(4));
    node.vote_of(voter, node.at(4), node.at(8));
  }
  EXPECT_EQ(node.finalised(), 4U);
}

TEST(ProofOfStake, AProofInABlockEndsTheStakeAtEveryNode) {
  Validator witness({1, 1, 1, 1});
  witness.vote_of(4, witness.at(0), {4, Bytes::copy("one")});
  witness.vote_of(4, witness.at(0), {4, Bytes::copy("other")});
  Validator other({1, 1, 1, 1});
  EXPECT_GT(other.wins_of_1000(4), 0);
  ASSERT_TRUE(other.follows(witness.grow()));
  ASSERT_TRUE(other.follows(witness.grow()));
  EXPECT_EQ(other.wins_of_1000(4), 0);
}

TEST(ProofOfStake, ABlockThatSpendsACoinTwiceIsRefused) {
  Validator node({1, 1, 1, 1});
  chain::Block block = node.block_of(node.proposer(node.head(), 3));
  chain::Block rival = chain::spend_twice(block, 3);
  node.seal(rival, 3);
  node.seal(block, 3);
  EXPECT_FALSE(node.follows(rival));
  EXPECT_THAT(node.ledger().ends(), testing::ElementsAre(node.ledger().head()));
  EXPECT_TRUE(node.follows(block));
}

// A vote that left before it was durable could be contradicted after a crash, which costs the stake.
TEST(ProofOfStake, AVoteThatIsSentAgainWaitsForTheDiskToo) {
  Validator node({1, 1, 1, 1});
  while (node.ledger().height() < 4) node.grow();
  const Ticket vote = node.out.last_ticket().prev();  // the last write keeps it among the heard votes
  (void)node.out.take();
  for (int i = 0; i < 20; ++i) node.tick(node.env, node.out);
  node.hear(chain::Word{codec::encode(Word(AskVotes{0}))});
  const auto effects = node.out.take();
  EXPECT_EQ(effects.size(), 4U);
  for (const auto& effect : effects) EXPECT_EQ(std::get<Send<Bytes>>(effect).after, vote);
}

}  // namespace
}  // namespace quorate::pos
