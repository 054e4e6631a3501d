#include "chain/pos/pos.h"

#include <gmock/gmock.h>

#include "chain/cheating.h"
#include "chain/test_member.h"

namespace quorate::pos {
namespace {

class Validator final : public chain::test::Member<ProofOfStake> {
 public:
  explicit Validator(const std::vector<std::uint64_t>& stakes, const Recovered& recovered = {})
      : Member(chain::test::settings_of(1, stakes), recovered) {}
  using ProofOfStake::proposer;

  chain::Block next() { return block_of(proposer(head(), slot + 1), slot + 1); }
  chain::Block grow() {
    chain::Block block = next();
    seal(block, ++slot);
    EXPECT_TRUE(follows(block));
    return block;
  }
  void grow_to(std::uint64_t height) {
    while (ledger().height() < height) grow();
  }
  void vote_of(std::uint64_t node, const Checkpoint& source, const Checkpoint& target) {
    Vote vote{NodeId(node), source, target, {}};
    sign(vote);
    hear(chain::Word{codec::encode(Word(vote))});
  }
  std::optional<chain::Report> report_on(std::uint64_t height) const override {
    return reported.empty() ? ProofOfStake::report_on(height) : chain::Report{{}, reported};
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
  chain::Stakes reported;
};

TEST(ProofOfStake, ProposersAreDrawnInProportionToTheirStake) {
  const Validator node({1, 3, 6, 0});
  EXPECT_NEAR(node.wins_of_1000(1), 100, 40);
  EXPECT_NEAR(node.wins_of_1000(3), 600, 60);
  EXPECT_EQ(node.wins_of_1000(4), 0);
}

TEST(ProofOfStake, NoProducerChangesTheLotByItsBlocks) {
  Validator one({1, 1, 1, 1}), other({1, 1, 1, 1});
  other.slot = 1;  // so all its blocks differ
  one.grow_to(12);
  other.grow_to(12);
  for (std::uint64_t slot = 20; slot < 60; ++slot)
    EXPECT_EQ(one.proposer(one.head(), slot), other.proposer(other.head(), slot));
}

TEST(ProofOfStake, ABlockComesAtMostHalfASlotEarly) {
  Validator node({1, 1, 1, 1});
  chain::Block block = node.next();
  node.seal(block, 1);
  node.env.now = Instant(19ms);
  EXPECT_FALSE(node.follows(block));
  node.env.now = Instant(20ms);
  EXPECT_TRUE(node.follows(block));
}

TEST(ProofOfStake, OnlyTheWinnerOfASlotMayFillIt) {
  Validator node({1, 1, 1, 0});
  chain::Block block = node.block_of(NodeId(4), 1);
  node.seal(block, 1);
  EXPECT_FALSE(node.follows(block));
  block.producer = node.proposer(node.head(), 1);
  EXPECT_FALSE(node.follows(block)) << "the signature is still that of node 4";
}

TEST(ProofOfStake, FinalityCountsStakeAndNotValidators) {
  for (const bool with_the_largest : {false, true}) {
    Validator node({1, 1, 1, 1, 6});
    for (const std::uint64_t height : {4U, 8U}) {
      node.grow_to(height);
      for (std::uint64_t voter = with_the_largest ? 5 : 2; voter <= (with_the_largest ? 5 : 4); ++voter)
        node.vote_of(voter, node.at(height - 4), node.at(height));
    }
    EXPECT_EQ(node.finalised(), 0U) << "no block holds the last votes";
    node.grow();
    EXPECT_EQ(node.finalised(), with_the_largest ? 4U : 0U);
  }
}

TEST(ProofOfStake, NewStakesAloneJustifyNothing) {
  Validator node({1, 1, 1, 1, 0});
  node.reported = {{NodeId(5), 100}};
  node.grow_to(4);
  node.vote_of(5, node.at(0), node.at(4));
  node.grow();
  EXPECT_EQ(node.head().tally.justified, 0U);
  for (const std::uint64_t voter : {2U, 3U}) node.vote_of(voter, node.at(0), node.at(4));
  node.grow();
  EXPECT_EQ(node.head().tally.justified, 4U);
}

TEST(ProofOfStake, AFalseOrEarlyReportIsRefused) {
  Validator node({1, 1, 1, 1});
  chain::Block block = node.next();
  const chain::Report report = block.report.value_or(chain::Report());
  block.report = {{}, {{block.producer, 100}}};
  node.seal(block, ++node.slot);
  EXPECT_FALSE(node.follows(block));
  EXPECT_EQ(node.ledger().height(), 0U);
  node.grow();
  block = node.next();
  block.report = report;
  node.seal(block, ++node.slot);
  EXPECT_FALSE(node.follows(block)) << "the block with the last report is not final";
}

TEST(ProofOfStake, TwoBlocksInOneSlotCostTheStake) {
  Validator node({1, 1, 1, 1});
  chain::Block other = node.next();
  ++other.time;
  node.seal(other, 1);
  node.grow();
  node.hear(chain::NewBlock{other});
  node.grow_to(12);
  EXPECT_EQ(node.wins_of_1000(other.producer.value), 0);
}

TEST(ProofOfStake, VotesForFarHeightsHideNoEquivocation) {
  Validator node({1, 1, 1, 1});
  const auto id = [](char letter) { return Bytes::copy(std::string(32, letter)); };
  for (std::uint64_t far = 1000; far < 1040; ++far) node.vote_of(4, {far, id('a')}, {far + 1, id('a')});
  for (const char letter : {'a', 'b'}) node.vote_of(4, node.at(0), {4, id(letter)});
  node.grow_to(4);
  EXPECT_EQ(node.wins_of_1000(4), 0);
}

TEST(ProofOfStake, NoVoteGoesAroundAnEarlierOneAlsoAfterARestart) {
  Recovered disk;
  disk.records["last_vote"] = codec::encode(Vote{NodeId(1), {4, {}}, {8, {}}, {}});
  Validator node({1, 1, 1, 1}, disk);
  node.grow_to(12);
  for (const auto& effect : node.out.take()) {
    if (const auto* persist = std::get_if<Persist>(&effect)) {
      EXPECT_NE(std::get<PutRecord>(persist->writes.at(0)).key, "last_vote");
    }
  }
}

TEST(ProofOfStake, AProofInABlockEndsTheStakeAtEveryNode) {
  Validator witness({1, 1, 1, 1});
  witness.vote_of(4, witness.at(0), {4, Bytes::copy(std::string(32, 'a'))});
  witness.vote_of(4, witness.at(0), {4, Bytes::copy(std::string(32, 'b'))});
  Validator other({1, 1, 1, 1});
  EXPECT_GT(other.wins_of_1000(4), 0);
  ASSERT_TRUE(other.follows(witness.grow()));
  ASSERT_TRUE(other.follows(witness.grow()));
  EXPECT_EQ(other.wins_of_1000(4), 0);
}

TEST(ProofOfStake, ABlockThatSpendsACoinTwiceIsRefused) {
  Validator node({1, 1, 1, 1});
  chain::Block block = node.block_of(node.proposer(node.head(), 3), 3);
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
  node.grow_to(4);
  Ticket vote;
  for (const auto& effect : node.out.take()) {
    const auto* persist = std::get_if<Persist>(&effect);
    if (persist != nullptr && std::get<PutRecord>(persist->writes.at(0)).key == "last_vote")
      vote = persist->ticket;
  }
  node.hear(chain::Word{codec::encode(Word(AskVotes{0}))});
  const auto effects = node.out.take();
  ASSERT_EQ(effects.size(), 1U);
  EXPECT_TRUE(vote);
  EXPECT_EQ(std::get<Send<Bytes>>(effects[0]).after, vote);
}

}  // namespace
}  // namespace quorate::pos
