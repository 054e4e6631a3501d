#include "zookeeper/model/jute.h"

#include <string>

#include <gtest/gtest.h>

#include "zookeeper/model/protocol.h"

namespace quorate::models::znode {
namespace {

template <std::size_t size>
std::string bytes(const char (&literal)[size]) {
  return {literal, size - 1};
}

TEST(Jute, RecordsAreAsOnTheWire) {
  EXPECT_EQ(jute::encode(RequestHeader{7, OpCode::get_data}), bytes("\0\0\0\7\0\0\0\4"));
  EXPECT_EQ(jute::encode(PathAndWatchRequest{"/a", true}), bytes("\0\0\0\2/a\1"));
  EXPECT_EQ(jute::encode(ReplyHeader{-1, 0x100000002, Error::no_node}),
            bytes("\xff\xff\xff\xff\0\0\0\1\0\0\0\2\xff\xff\xff\x9b"));
}

TEST(Jute, NullIsNotEmpty) {
  EXPECT_EQ(jute::encode(SetDataRequest{"", {}, -1}), bytes("\0\0\0\0\xff\xff\xff\xff\xff\xff\xff\xff"));
  const auto request = jute::decode<SetDataRequest>(bytes("\0\0\0\0\xff\xff\xff\xff\xff\xff\xff\xff"));
  ASSERT_TRUE(request);
  EXPECT_NE(request->path.data(), nullptr);
  EXPECT_EQ(request->data.data(), nullptr);
}

TEST(Jute, WhatIsReadIsWhatWasWritten) {
  const std::vector<Acl> acl{{permission::all, {"world", "anyone"}},
                             {permission::read, {"ip", "10.0.0.0/8"}}};
  const std::string wire = jute::encode(CreateTtlRequest{"/a", "data", acl, 5, 1000});
  const auto request = jute::decode<CreateTtlRequest>(wire);
  ASSERT_TRUE(request);
  EXPECT_EQ(request->data, "data");
  EXPECT_EQ(request->acl, acl);
  EXPECT_EQ(request->ttl, 1000);
  for (std::size_t size = 0; size < wire.size(); ++size)
    EXPECT_FALSE(jute::decode<CreateTtlRequest>(std::string_view(wire).substr(0, size))) << size;
}

TEST(Jute, LengthsThatLieAreRefused) {
  EXPECT_FALSE(jute::decode<PathRequest>(bytes("\xff\xff\xff\xfe")));
  EXPECT_FALSE(jute::decode<PathRequest>(bytes("\x7f\xff\xff\xff/a")));
  EXPECT_FALSE(jute::decode<GetChildrenResponse>(bytes("\x7f\xff\xff\xff\0\0\0\0")));
  EXPECT_FALSE(jute::decode<GetChildrenResponse>(bytes("\xff\xff\xff\xfe")));
  EXPECT_TRUE(jute::decode<GetChildrenResponse>(bytes("\xff\xff\xff\xff")));
}

}  // namespace
}  // namespace quorate::models::znode
