#include "chain/pow/pow.h"

#include <gmock/gmock.h>

namespace quorate::pow {
namespace {

using chain::Block;

constexpr Instant begin{1h};
constexpr Duration spacing = 100ms;

class Miner final : public ProofOfWork {
 public:
  explicit Miner(std::uint64_t self)
      : ProofOfWork({.self = NodeId(self),
                     .members = {NodeId(1), NodeId(2)},
                     .stakes = {},
                     .round_trip = spacing,
                     .genesis = begin},
                    {.spacing = spacing, .hashes = 1}, {}) {}
  using ProofOfWork::tick;
  [[nodiscard]] const chain::Ledger& ledger() const { return ledger_; }

  // So many blocks, one each `pace`.
  std::vector<Block> mine(std::size_t count, Duration pace) {
    Rng rng(1);
    Env env{begin, rng};
    Out out;
    std::vector<Block> blocks;
    while (blocks.size() < count) {
      tick(env, out);
      if (ledger_.height() == blocks.size()) continue;
      blocks.push_back(ledger_.find(ledger_.head())->block);
      env.now += pace;
    }
    return blocks;
  }
  void hear(const std::vector<Block>& blocks) {
    Rng rng(1);
    Env env{begin, rng};
    Out out;
    for (const Block& block : blocks) step(env, Receive<Message>{NodeId(1), chain::NewBlock{block}}, out);
  }
};

std::uint64_t target(const Block& block) { return codec::decode<Seal>(block.seal)->target; }

TEST(ProofOfWork, TheTargetFollowsTheTimeByAFactorOfFourAtMost) {
  const auto steady = Miner(1).mine(17, spacing);
  const auto hasty = Miner(1).mine(17, spacing / 2);
  const auto rushed = Miner(1).mine(17, 1ms);
  const auto change = [](const std::vector<Block>& blocks) {
    return static_cast<double>(target(blocks[16])) / static_cast<double>(target(blocks[15]));
  };
  EXPECT_NEAR(change(steady), 1, 0.01);
  EXPECT_NEAR(change(hasty), 0.5, 0.01);
  EXPECT_NEAR(change(rushed), 0.25, 0.01);
}

TEST(ProofOfWork, TheMostWorkCountsAndNotTheLongestChain) {
  const auto easy = Miner(1).mine(20, spacing);
  const auto hard = Miner(1).mine(18, 1ms);
  Miner node(2);
  node.hear(easy);
  EXPECT_EQ(node.ledger().head(), chain::id_of(easy.back()));
  node.hear(hard);
  EXPECT_EQ(node.ledger().head(), chain::id_of(hard.back()));
}

TEST(ProofOfWork, ABlockIsLaterThanTheMedianBeforeIt) {
  const auto blocks = Miner(1).mine(12, spacing);
  Miner node(2);
  node.hear(blocks);
  const auto taken_at = [&](std::uint64_t time) {
    Block next{Bytes::copy(chain::id_of(blocks.back())), 13, NodeId(1), time, {}, {}};
    for (std::uint64_t nonce = 1; nonce <= 64; ++nonce) {  // every other one would do
      next.seal = codec::encode(Seal{target(blocks.back()), nonce});
      node.hear({next});
    }
    return node.ledger().height() == 13;
  };
  EXPECT_FALSE(taken_at(blocks[6].time));  // the median of the last eleven
  EXPECT_TRUE(taken_at(blocks[6].time + 1));
}

}  // namespace
}  // namespace quorate::pow
