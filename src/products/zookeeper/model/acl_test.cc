#include "zookeeper/model/acl.h"

#include <gtest/gtest.h>

#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using test::Replica;

const Identity joe = digest_identity("joe:secret");
const Identity ann = digest_identity("ann:secret");

TEST(AccessLists, ADigestIsUserAndHash) {
  // From ZooKeeper's guide to its access lists.
  EXPECT_EQ(digest_identity("super:admin"), (Identity{"digest", "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="}));
}

TEST(AccessLists, EachRightIsAskedFor) {
  Replica replica;
  replica.identities = {{"ip", "10.0.0.1"}, joe};
  const auto make = [&](std::string_view path, std::int32_t permissions) {
    replica.identities = {joe};
    EXPECT_EQ(replica.create(path, "", CreateMode::persistent, 0, {{permissions, joe}}).error, Error::ok);
  };
  make("/full", permission::all);
  replica.create("/full/a");
  make("/none", 0);
  replica.identities = {ann};
  EXPECT_EQ(replica.create("/full/b").error, Error::no_auth);
  EXPECT_EQ(replica.remove("/full/a"), Error::no_auth);
  EXPECT_EQ(replica.set("/full", ""), Error::no_auth);
  EXPECT_EQ(replica.ask(OpCode::check, PathAndVersionRequest{"/full", -1}).error, Error::no_auth);
  EXPECT_EQ(replica.ask(OpCode::set_acl, SetAclRequest{"/full", test::open_acl, -1}).error, Error::no_auth);
  EXPECT_EQ(replica.read(OpCode::get_data, PathAndWatchRequest{"/full"}).error, Error::no_auth);
  EXPECT_EQ(replica.read(OpCode::get_children2, PathAndWatchRequest{"/full"}).error, Error::no_auth);
  EXPECT_TRUE(replica.stat("/full"));                    // anybody may
  EXPECT_EQ(replica.remove("/full"), Error::not_empty);  // which is the parent's to allow
  replica.identities = {joe};
  EXPECT_EQ(replica.set("/none", ""), Error::no_auth);
  replica.identities = {super_identity()};
  EXPECT_EQ(replica.set("/none", ""), Error::ok);
}

TEST(AccessLists, ListsAreSetAtTheRightVersionAndReadBack) {
  Replica replica;
  replica.create("/a");
  replica.identities = {{"ip", "10.0.0.1"}, joe};
  const std::vector<Acl> list{{permission::all, {"auth", ""}}, {permission::read, {"world", "anyone"}}};
  EXPECT_EQ(replica.ask(OpCode::set_acl, SetAclRequest{"/a", list, 3}).error, Error::bad_version);
  EXPECT_EQ(replica.ask(OpCode::set_acl, SetAclRequest{"/a", list, 0}).error, Error::ok);
  EXPECT_EQ(replica.stat("/a")->aversion, 1);

  test::Listener listener;
  const auto shown = [&](const ConnectionId by) {
    return jute::decode<GetAclResponse>(replica.read(OpCode::get_acl, PathRequest{"/a"}, by).body.view())
        ->acl;
  };
  const ConnectionId connection = replica.connect(listener);
  EXPECT_EQ(shown(connection).front().identity, joe);
  replica.model().identify(connection, {ann});
  EXPECT_EQ(shown(connection).front().identity, (Identity{"digest", "joe:x"}));
}

TEST(AccessLists, WhatIsNoListIsRefused) {
  const auto accepted = [](const Identity& identity) {
    return accept_acl({{permission::all, identity}}, {{"ip", "10.0.0.1"}}).has_value();
  };
  EXPECT_TRUE(accepted({"world", "anyone"}));
  EXPECT_TRUE(accepted({"ip", "10.0.0.0/8"}));
  EXPECT_TRUE(accepted({"ip", "fe80::1/10"}));
  EXPECT_TRUE(accepted({"digest", "joe:x"}));
  EXPECT_TRUE(accepted({"x509", "CN=joe"}));
  EXPECT_FALSE(accepted({"world", "joe"}));
  EXPECT_FALSE(accepted({"ip", "10.0.0"}));
  EXPECT_FALSE(accepted({"ip", "10.0.0.1/33"}));
  EXPECT_FALSE(accepted({"digest", "joe"}));
  EXPECT_FALSE(accepted({"digest", "a:b:c"}));
  EXPECT_FALSE(accepted({"super", ""}));
  EXPECT_FALSE(accepted({"auth", ""}));  // an address proves nothing
  EXPECT_FALSE(accept_acl({}, {}));
}

TEST(AccessLists, NetworksContainAddresses) {
  EXPECT_TRUE(network_contains("10.1.0.0/16", "10.1.2.3"));
  EXPECT_FALSE(network_contains("10.1.0.0/16", "10.2.2.3"));
  EXPECT_TRUE(network_contains("10.1.0.0/15", "10.0.2.3"));
  EXPECT_TRUE(network_contains("10.1.2.3", "10.1.2.3"));
  EXPECT_FALSE(network_contains("10.1.2.3", "10.1.2.4"));
  EXPECT_TRUE(network_contains("0.0.0.0/0", "10.1.2.4"));
  EXPECT_TRUE(network_contains("fe80::/10", "febf::1"));
  EXPECT_FALSE(network_contains("::/0", "10.1.2.4"));
}

TEST(AccessLists, WhoAmI) {
  Replica replica;
  replica.identities = {{"ip", "10.0.0.1"}, joe};
  test::Listener listener;
  const Answer answer = replica.read(OpCode::who_am_i, PathRequest{}, replica.connect(listener));
  EXPECT_EQ(answer.body, jute::encode(WhoAmIResponse{{{"ip", "10.0.0.1"}, {"digest", "joe"}}}));
}

}  // namespace
}  // namespace quorate::models::znode
