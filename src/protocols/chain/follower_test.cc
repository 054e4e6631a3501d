#include "chain/follower.h"

#include <gmock/gmock.h>

#include "crypto/sha256.h"

namespace quorate::chain {
namespace {

constexpr Instant begin{1h};

// Every block counts, and the longest chain.
class Plain final : public Follower {
 public:
  explicit Plain(std::uint64_t self)
      : Follower({.self = NodeId(self), .members = {NodeId(1), NodeId(2)}, .stakes = {}, .genesis = begin},
                 {}) {}

  void grow(Env& env, std::uint64_t blocks, Out& out) {
    for (std::uint64_t i = 0; i < blocks; ++i) publish(env, next_block(i), out);
  }
  [[nodiscard]] const Ledger& ledger() const { return ledger_; }

 private:
  bool counts(const Block& /*block*/, const Ledger::Known& /*parent*/) override { return true; }
  std::uint64_t weight(const Block& /*block*/) const override { return 1; }
  std::uint64_t final_height() override { return 0; }
  void tick(Env& /*env*/, Out& /*out*/) override {}
  Duration interval() const override { return 1s; }
};

class Pair {
 public:
  // All messages, until there are none. How many there were.
  std::size_t talk() {
    std::size_t messages = 0;
    for (bool more = true; more;) {
      more = false;
      for (std::size_t i = 0; i < 2; ++i) {
        for (auto& effect : outs_[i].take()) {
          const auto* send = std::get_if<Send<Bytes>>(&effect);
          if (send == nullptr) continue;
          more = true;
          ++messages;
          const auto message = codec::decode<Follower::Message>(send->message);
          nodes_[1 - i].step(env_, Receive<Follower::Message>{NodeId(i + 1), *message}, outs_[1 - i]);
        }
      }
    }
    return messages;
  }
  void forget() {
    for (auto& out : outs_) (void)out.take();
  }

  std::array<Plain, 2> nodes_{Plain(1), Plain(2)};
  std::array<Follower::Out, 2> outs_;
  Rng rng_{1};
  Env env_{begin, rng_};
};

TEST(Follower, CatchesUpWithThousandsOfBlocksInFewMessages) {
  Pair pair;
  pair.nodes_[0].grow(pair.env_, 3'000, pair.outs_[0]);
  pair.forget();
  pair.nodes_[0].grow(pair.env_, 1, pair.outs_[0]);
  EXPECT_LT(pair.talk(), 50U);
  EXPECT_EQ(pair.nodes_[1].ledger().height(), 3'001U);
  EXPECT_EQ(pair.nodes_[1].ledger().orphans(), 0U);
}

TEST(Follower, LeavesALongForkForALongerOne) {
  Pair pair;
  pair.nodes_[0].grow(pair.env_, 1'500, pair.outs_[0]);
  pair.nodes_[1].grow(pair.env_, 1'000, pair.outs_[1]);
  pair.forget();
  pair.nodes_[0].grow(pair.env_, 1, pair.outs_[0]);
  EXPECT_LT(pair.talk(), 50U);
  EXPECT_EQ(pair.nodes_[1].ledger().head(), pair.nodes_[0].ledger().head());
}

TEST(Ledger, ForgetsAllThatDoesNotFollowItsNewRoot) {
  Ledger ledger;
  const auto add = [&](const std::string& parent, std::uint64_t producer) {
    const Block block{
        Bytes::copy(parent), ledger.find(parent)->block.height + 1, NodeId(producer), 0, {}, {}};
    ledger.add(id_of(block), {.block = block, .from = NodeId(producer)});
    return id_of(block);
  };
  const std::string genesis = ledger.head(), first = add(genesis, 1), second = add(first, 1);
  const std::string old_fork = add(add(genesis, 2), 2), new_fork = add(first, 3);
  ASSERT_TRUE(ledger.follow(second, 0));
  ledger.forget_below(1);
  EXPECT_EQ(ledger.find(genesis), nullptr);
  EXPECT_EQ(ledger.find(old_fork), nullptr);
  EXPECT_EQ(ledger.bytes_from(NodeId(2)), 0U);
  EXPECT_THAT(ledger.ends(), testing::UnorderedElementsAre(second, new_fork));
  ASSERT_TRUE(ledger.follow(new_fork, 1));
  EXPECT_EQ(ledger.at(2), new_fork);
}

TEST(Block, ItsIdCoversItsBodyByTheRoot) {
  const std::vector<Bytes> body{Bytes::copy("a"), Bytes::copy("b"), Bytes::copy("c")};
  const auto leaf = [](const char* text) { return crypto::sha256(std::string(1, '\0') + text); };
  EXPECT_EQ(root_of(body), crypto::sha256("\1" + crypto::sha256("\1" + leaf("a") + leaf("b")) + leaf("c")));
  Block block;
  block.root = root_of(body);
  block.body = body;
  EXPECT_EQ(id_of(block), id_of(header_of(block)));
  EXPECT_NE(id_of(block), id_of(Block()));
}

TEST(Ledger, WhatIsUndoneWaitsAgainAndACoinIsSpentOnce) {
  Ledger ledger;
  const Transaction pays{Bytes::copy("genesis/1"), Bytes::copy("a")};
  const Transaction again{Bytes::copy("genesis/1"), Bytes::copy("b")};
  const auto add = [&](const std::string& parent, std::uint64_t height,
                       std::vector<Transaction> transactions) {
    const Block block{Bytes::copy(parent), height, NodeId(height), 0, std::move(transactions), {}};
    EXPECT_FALSE(ledger.add(id_of(block), block, 1));
    return id_of(block);
  };
  const std::string genesis = ledger.head();
  const std::string first = add(genesis, 1, {pays});
  ASSERT_TRUE(ledger.follow(first, 0));
  EXPECT_TRUE(ledger.waiting(10).empty());
  const std::string twice = add(first, 2, {again});
  EXPECT_FALSE(ledger.follow(twice, 0)) << "a double spend";
  EXPECT_EQ(ledger.head(), first);
  const std::string other = add(genesis, 1, {});
  ASSERT_TRUE(ledger.follow(other, 0));
  EXPECT_THAT(ledger.waiting(10), testing::ElementsAre(pays));
  EXPECT_FALSE(ledger.follow(first, 1)) << "below the floor";
}

TEST(Ledger, ThePoolIsBoundedAndDropsPaymentsWithASpentCoin) {
  Ledger ledger;
  const Bytes coin = Bytes::copy("genesis/1");
  for (int i = 0; i < 10'000; ++i) ASSERT_TRUE(ledger.submit({coin, Bytes::copy(std::to_string(i))}));
  EXPECT_FALSE(ledger.submit({Bytes::copy("genesis/2"), Bytes::copy("a")}));
  const Block block{Bytes::copy(ledger.head()), 1, NodeId(1), 0, ledger.waiting(1), {}};
  EXPECT_FALSE(ledger.add(id_of(block), block, 1));
  ASSERT_TRUE(ledger.follow(id_of(block), 0));
  EXPECT_TRUE(ledger.submit({Bytes::copy("genesis/2"), Bytes::copy("a")}));
  EXPECT_TRUE(ledger.submit({Bytes::copy("genesis/3"), Bytes::copy("b")}));
}

}  // namespace
}  // namespace quorate::chain
