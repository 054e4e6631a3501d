#include "net/test_peers.h"

namespace quorate::net {
namespace {

struct ProofsTest : PeersTest {
  static std::optional<crypto::Key> key(char letter) {
    return crypto::Key::from_seed(std::string(32, letter));
  }
  static std::string shown(char letter) { return key(letter).value_or(crypto::Key()).public_bytes(); }
  Node& holder(std::uint64_t self, std::optional<crypto::Key> its) {
    auto settings = config(self);
    settings.key = std::move(its);
    return *nodes.emplace_back(std::make_unique<Node>(context, settings));
  }
};

TEST_F(ProofsTest, BothEndsLearnTheKeyOfTheOther) {
  Node& a = holder(1, key('a'));
  Node& b = holder(2, key('b'));
  a.peers.set_peers({{NodeId(2), {url(b)}}});
  ASSERT_TRUE(until([&] { return !a.handler.changes.empty(); }));
  EXPECT_THAT(a.handler.keys, testing::ElementsAre(std::pair(shown('b'), true)));
  EXPECT_THAT(b.handler.keys, testing::ElementsAre(std::pair(shown('a'), false)));
  EXPECT_FALSE(b.peers.check_keys());
  b.handler.wanted_key = shown('c');
  EXPECT_TRUE(b.peers.check_keys());
  EXPECT_EQ(b.handler.changes.back(), std::pair(std::uint64_t{1}, false));
}

TEST_F(ProofsTest, AnotherKeyOrNoneIsRefused) {
  Node& b = holder(2, key('b'));
  b.handler.wanted_key = shown('a');
  holder(1, key('c')).peers.set_peers({{NodeId(2), {url(b)}}});
  node(1).peers.set_peers({{NodeId(2), {url(b)}}});
  ASSERT_TRUE(until([&] { return b.handler.keys.size() == 2; }));
  EXPECT_THAT(b.handler.changes, testing::IsEmpty());
}

TEST_F(ProofsTest, AProofOfAnotherConnectionProvesNothing) {
  const auto hello = [](std::uint64_t from, std::uint64_t to, const Proof& proof) {
    return spoken(Hello{.cluster = ClusterId(7), .from = NodeId(from), .to = NodeId(to), .nonce = "n"}) +
           spoken(proof).substr(magic.size());
  };
  const Proof of_a = said<Challenge>(exchange(holder(1, key('a')), hello(2, 1, {}))).proof;
  ASSERT_EQ(of_a.key, shown('a'));
  Node& b = holder(2, key('b'));
  (void)exchange(b, hello(1, 2, of_a));
  EXPECT_THAT(b.handler.keys, testing::IsEmpty());
  EXPECT_THAT(b.handler.changes, testing::IsEmpty());
}

TEST_F(ProofsTest, AReleaseWithoutKeysConnectsInBothDirections) {
  Node& old = node(2);
  Node& a = holder(1, key('a'));
  Node& c = holder(3, key('c'));
  a.peers.set_peers({{NodeId(2), {url(old)}}});
  old.peers.set_peers({{NodeId(3), {url(c)}}});
  EXPECT_TRUE(until([&] { return !a.handler.changes.empty() && old.handler.changes.size() == 2; }));
}

}  // namespace
}  // namespace quorate::net
