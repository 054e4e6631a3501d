#include <gmock/gmock.h>

#include "chain/follower.h"

namespace quorate::chain {
namespace {

using testing::ElementsAre;

// It executes nothing, and notes who could give it a state.
class IdleHost final : public Host {
 public:
  Ledger::Known root() const override { return {}; }
  std::uint64_t settled() const override { return 0; }
  Ledger::Known kept(std::uint64_t /*height*/, bool /*with_body*/) const override { return {}; }
  std::optional<Report> report(std::uint64_t /*height*/) const override { return std::nullopt; }
  bool fits(const Block& /*block*/) const override { return true; }
  void fill(Block& /*block*/, const Ledger& /*ledger*/) override {}
  NodeId identity() const override { return NodeId(1); }
  Bytes sign(NodeId /*as*/, std::string_view /*text*/) const override { return {}; }
  bool verify(const Stake& /*by*/, std::string_view /*text*/, const Bytes& /*signature*/) const override {
    return true;
  }
  bool at_stake(const Bytes& /*key*/) const override { return false; }
  std::uint64_t time(Instant /*now*/) const override { return 0; }
  void work(std::function<void()> /*job*/, std::function<void()> /*then*/) override {}
  void outrun(NodeId by) override { sources.insert(by.value); }
  void warn(const std::string& /*words*/) override {}
  void alarm(const std::string& /*words*/) override {}

  std::set<std::uint64_t> sources;
};

// Node 1 of three. Every block counts, weighs 1, and is final under ten others. A claim has 400 ms.
class Latecomer final : public Follower {
 public:
  Latecomer(IdleHost& its_host, bool work)
      : Follower({.self = NodeId(1), .members = {NodeId(1), NodeId(2), NodeId(3)}, .stakes = {}}, {},
                 &its_host),
        work_(work) {
    start(env_, out_);
  }

  // What it sends then.
  std::vector<Message> hear(std::uint64_t from, Message message) {
    (void)out_.take();
    step(env_, Receive<Message>{NodeId(from), std::move(message)}, out_);
    std::vector<Message> sent;
    for (auto& effect : out_.take()) {
      if (const auto* send = std::get_if<Send<Bytes>>(&effect))
        sent.push_back(*codec::decode<Message>(send->message));
    }
    return sent;
  }
  void hear_claim(std::uint64_t from, std::uint64_t work) {
    hear(from, Hello{Bytes::copy(std::string(32, 'x')), work, work, hello(ledger_.head()).genesis});
  }
  void pass(Duration time) {
    env_.now += time;
    resume(env_, out_);
  }
  [[nodiscard]] bool waits() const { return awaits_proof(env_.now); }

 private:
  bool counts(const Block& /*block*/, const Ledger::Known& /*parent*/) override { return true; }
  std::uint64_t weight(const Block& /*block*/) const override { return 1; }
  bool tally(Ledger::Known& known, const Ledger::Known& /*parent*/) override {
    known.tally.final = std::max<std::uint64_t>(known.block.height, 10) - 10;
    return true;
  }
  bool by_chance() const override { return work_; }
  void tick(Env& /*env*/, Out& /*out*/) override {}
  Duration interval() const override { return 1s; }

  bool work_;
  Rng rng_{1};
  Env env_{Instant(1h), rng_};
  Out out_;
};

std::vector<Block> blocks_by(std::uint64_t producer, std::uint64_t count, std::size_t bytes = 1) {
  Block block;
  const std::vector<Bytes> body{Bytes::adopt(std::string(bytes, 'b'))};
  const Bytes root = root_of(body);
  std::vector<Block> all;
  while (all.size() < count) {
    block = {Bytes::copy(id_of(block)), block.height + 1, NodeId(producer), 0, {}, {}, {}, root, {}, body};
    all.push_back(block);
  }
  return all;
}

Blocks pruned(const std::vector<Block>& all, std::size_t from, std::size_t to) {
  Blocks some{{}, to < all.size()};
  for (std::size_t i = from; i < to; ++i) some.blocks.push_back(header_of(all[i]));
  return some;
}

// Node 2 proves 100 blocks by their headers. Node 3 brings a lighter chain of more than 64 MiB.
void stuff(Latecomer& node) {
  node.hear(2, pruned(blocks_by(2, 100), 0, 100));
  for (const Block& block : blocks_by(3, 66, 1U << 20U)) node.hear(3, Blocks{{block}, true});
  node.pass(1s);
}

TEST(CatchingUp, ManyBytesDoNotOutweighProvenWork) {
  IdleHost host;
  Latecomer node(host, true);
  stuff(node);
  EXPECT_EQ(node.tree().height(), 66U);
  EXPECT_EQ(node.finalised(), 0U);
}

TEST(CatchingUp, ANodeThatTakesNoMoreBlocksMayGetTheStateFromAnyThatIsFarEnough) {
  IdleHost host;
  Latecomer node(host, true);
  stuff(node);
  node.hear_claim(3, 99);
  EXPECT_THAT(host.sources, ElementsAre(2));
  node.hear_claim(3, 100);
  EXPECT_THAT(host.sources, ElementsAre(2, 3));
}

TEST(CatchingUp, AClaimThatIsSaidAgainDelaysAStateOnce) {
  IdleHost host;
  Latecomer node(host, true);
  const std::vector<Block> real = blocks_by(2, 200);
  node.hear(2, pruned(real, 0, 200));
  for (int i = 0; i < 12; ++i, node.pass(100ms)) {
    node.hear_claim(3, 1'000'000);
    node.hear(3, pruned(real, 0, 200));
    EXPECT_EQ(node.waits(), i < 4) << i;
  }
}

TEST(CatchingUp, AStateWaitsAsLongAsHeavierHeadersCome) {
  IdleHost host;
  Latecomer node(host, true);
  node.hear(2, pruned(blocks_by(2, 100), 0, 100));
  const std::vector<Block> real = blocks_by(3, 1000);
  node.hear_claim(3, 1000);
  for (std::size_t from = 0; from < 1000; from += 200) {
    node.pass(300ms);
    EXPECT_TRUE(node.waits()) << from;
    node.hear(3, pruned(real, from, from + 200));
  }
  EXPECT_EQ(node.proven_work(), 1000U);
}

TEST(CatchingUp, APaddedHeaderGivesAClaimNoMoreTime) {
  IdleHost host;
  Latecomer node(host, true);
  node.hear_claim(2, 30);
  node.hear_claim(3, 1'000'000);
  node.hear(2, Blocks{blocks_by(2, 30), false});
  node.pass(300ms);
  Block padded = blocks_by(3, 1).front();
  padded.body = {Bytes::adopt(std::string(2U << 20U, 'p'))};
  node.hear(3, Blocks{{padded}, true});
  EXPECT_EQ(node.finalised(), 0U);
  node.pass(200ms);
  EXPECT_EQ(node.finalised(), 20U);
}

TEST(CatchingUp, ANodeOnItsOwnForkReadsHeadersUntilTheyAreFinalAboveIt) {
  IdleHost host;
  Latecomer node(host, false);
  node.hear(3, Blocks{blocks_by(3, 195), false});
  const std::vector<Block> real = blocks_by(2, 400);
  const auto sent = node.hear(2, pruned(real, 0, 200));
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_THAT(std::get<WantChain>(sent.front()).heights, ElementsAre(200));
  node.hear(2, pruned(real, 200, 400));
  EXPECT_TRUE(node.outrun());
  EXPECT_THAT(host.sources, ElementsAre(2));
}

TEST(CatchingUp, ANodeThatHasShownPrunedBlocksIsNotAskedForThemAtEachNewOne) {
  for (const bool work : {false, true}) {
    IdleHost host;
    Latecomer node(host, work);
    const std::vector<Block> real = blocks_by(2, 102);
    node.hear(2, Blocks{pruned(real, 0, 100).blocks, false});
    node.pass(1s);
    EXPECT_TRUE(node.hear(2, NewBlock{real[100]}).empty());
    node.pass(1s);
    EXPECT_EQ(node.hear(2, NewBlock{real[101]}).size(), 1U);
  }
}

TEST(CatchingUp, OnlyABlockThatIsFollowedIsPassedOn) {
  IdleHost host;
  Latecomer node(host, true);
  EXPECT_EQ(node.hear(2, NewBlock{blocks_by(2, 1).front()}).size(), 1U);
  EXPECT_EQ(node.hear(3, NewBlock{blocks_by(3, 1).front()}).size(), 0U);
}

}  // namespace
}  // namespace quorate::chain
