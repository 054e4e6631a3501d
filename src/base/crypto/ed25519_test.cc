#include "crypto/ed25519.h"

#include <gmock/gmock.h>

#include "crypto/key.h"

namespace quorate::crypto {
namespace {

const std::map<NodeId, Seed> two{{NodeId(1), derived_seed(7, NodeId(1))},
                                 {NodeId(2), derived_seed(7, NodeId(2))}};

TEST(Keyring, WhatOneSignsAllCanCheckAndNobodyElseCanMake) {
  const auto one = make_keyring(two, {NodeId(1)});
  const auto other = make_keyring(two, {NodeId(2)});
  ASSERT_TRUE(one && other);
  const Bytes signature = one->sign(NodeId(1), "text");
  EXPECT_TRUE(other->verify(NodeId(1), "text", signature));
  EXPECT_FALSE(other->verify(NodeId(1), "texts", signature));
  EXPECT_FALSE(other->verify(NodeId(2), "text", signature));
  EXPECT_FALSE(other->verify(NodeId(3), "text", signature));
  EXPECT_FALSE(other->verify(NodeId(1), "text", Bytes::copy("short")));
  EXPECT_TRUE(other->sign(NodeId(1), "text").empty());
}

// RFC 8032, §7.1, test 1: the empty message.
TEST(Keyring, SignsAsTheStandardSays) {
  const Seed seed{0x9d, 0x61, 0xb1, 0x9d, 0xef, 0xfd, 0x5a, 0x60, 0xba, 0x84, 0x4a,
                  0xf4, 0x92, 0xec, 0x2c, 0xc4, 0x44, 0x49, 0xc5, 0x69, 0x7b, 0x32,
                  0x69, 0x19, 0x70, 0x3b, 0xac, 0x03, 0x1c, 0xae, 0x7f, 0x60};
  const auto keys = make_keyring({{NodeId(1), seed}}, {NodeId(1)});
  ASSERT_TRUE(keys);
  EXPECT_EQ(keys->sign(NodeId(1), "").view().substr(0, 3), "\xe5\x56\x43");
}

// libsodium alone refuses it. A liar could then make members of two releases disagree on a command.
TEST(Key, TakesAKeyOfSmallOrderAsEarlierReleasesDo) {
  const std::string neutral = '\1' + std::string(31, '\0');
  EXPECT_TRUE(Key::from_public(neutral)->verify("text", neutral + std::string(32, '\0')));
}

}  // namespace
}  // namespace quorate::crypto
