// Nodes: their stats, versions and errors, each as ZooKeeper's.
#include <gtest/gtest.h>

#include "zookeeper/model/paths.h"
#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using test::Created;
using test::Replica;

TEST(Znodes, AFreshTreeIsZooKeepers) {
  Replica replica;
  EXPECT_EQ(replica.children("/"), std::vector<std::string>{"zookeeper"});
  EXPECT_EQ(replica.children("/zookeeper"), (std::vector<std::string>{"config", "quota"}));
  EXPECT_EQ(replica.stat("/")->cversion, -1);
  EXPECT_EQ(replica.stat("/zookeeper")->cversion, -2);
  EXPECT_EQ(replica.model().zxid(), 0x100000000);
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Znodes, StatsTellWhatHappened) {
  Replica replica;
  const Created a = replica.create("/a", "one");
  EXPECT_EQ(a.path, "/a");
  const Stat fresh{.czxid = a.stat.czxid,
                   .mzxid = a.stat.czxid,
                   .ctime = replica.now,
                   .mtime = replica.now,
                   .data_length = 3,
                   .pzxid = a.stat.czxid};
  EXPECT_EQ(a.stat, fresh);
  EXPECT_EQ(replica.stat("/a"), fresh);

  replica.now += 5;
  EXPECT_EQ(replica.set("/a", "other"), Error::ok);
  const std::int64_t set_at = replica.model().zxid();
  const Created child = replica.create("/a/b");
  EXPECT_EQ(child.stat.czxid, set_at + 1);
  EXPECT_EQ(replica.remove("/a/b"), Error::ok);
  replica.create("/a/c");
  const Stat later = *replica.stat("/a");
  EXPECT_EQ(later.czxid, a.stat.czxid);
  EXPECT_EQ(later.mzxid, set_at);
  EXPECT_EQ(later.mtime, replica.now);
  EXPECT_EQ(later.ctime, replica.now - 5);
  EXPECT_EQ(later.version, 1);
  EXPECT_EQ(later.cversion, 3);  // two creations and a deletion
  EXPECT_EQ(later.num_children, 1);
  EXPECT_EQ(later.pzxid, set_at + 3);
}

TEST(Znodes, EveryRequestHasAZxidAlsoOneThatFails) {
  Replica replica;
  replica.create("/a");
  const std::int64_t before = replica.model().zxid();
  const Answer refused = replica.ask(OpCode::delete_node, PathAndVersionRequest{"/none", -1});
  EXPECT_EQ(refused.error, Error::no_node);
  EXPECT_EQ(refused.zxid, before + 1);
  EXPECT_EQ(replica.read(OpCode::exists, PathAndWatchRequest{"/a"}).zxid, before + 1);
}

TEST(Znodes, CreationIsRefusedForTheRightReason) {
  Replica replica;
  replica.create("/a");
  EXPECT_EQ(replica.create("/a").error, Error::node_exists);
  EXPECT_EQ(replica.create("/none/a").error, Error::no_node);
  EXPECT_EQ(replica.create("a").error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/a/").error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/a/..").error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/a/b", "", static_cast<CreateMode>(7)).error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/a/b", "", CreateMode::persistent, 0, {}).error, Error::invalid_acl);
  replica.create("/e", "", CreateMode::ephemeral);
  EXPECT_EQ(replica.create("/e/b").error, Error::no_children_for_ephemerals);
  EXPECT_EQ(replica.ask(OpCode::create, RequestHeader{}).error, Error::marshalling_error);
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Znodes, SequentialNamesCountAllChildrenThatEverWere) {
  Replica replica;
  replica.create("/a");
  EXPECT_EQ(replica.create("/a/n-", "", CreateMode::persistent_sequential).path, "/a/n-0000000000");
  EXPECT_EQ(replica.create("/a/", "", CreateMode::ephemeral_sequential).path, "/a/0000000001");
  replica.remove("/a/0000000001");
  replica.create("/a/b");
  EXPECT_EQ(replica.create("/a/n-", "", CreateMode::persistent_sequential).path, "/a/n-0000000003");
}

TEST(Znodes, OldCreateAnswersWithThePathAlone) {
  Replica replica;
  const Answer answer = replica.ask(OpCode::create, CreateRequest{"/a", {}, test::open_acl, 0});
  EXPECT_EQ(answer.body, jute::encode(CreateResponse{"/a"}));
  const Answer data = replica.read(OpCode::get_data, PathAndWatchRequest{"/a"});
  EXPECT_EQ(jute::decode<GetDataResponse>(data.body.view())->data.data(), nullptr);  // null stays null
}

TEST(Znodes, DeletionIsRefusedForTheRightReason) {
  Replica replica;
  replica.create("/a");
  replica.create("/a/b");
  EXPECT_EQ(replica.remove("/a"), Error::not_empty);
  EXPECT_EQ(replica.remove("/a", 1), Error::bad_version);  // is looked at first
  EXPECT_EQ(replica.remove("/none"), Error::no_node);
  EXPECT_EQ(replica.remove("a"), Error::bad_arguments);
  for (const auto path : {"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"})
    EXPECT_EQ(replica.remove(path), Error::bad_arguments) << path;
  EXPECT_EQ(replica.remove("/a/b", 0), Error::ok);
  EXPECT_EQ(replica.remove("/a", -1), Error::ok);
  EXPECT_EQ(replica.stat("/a"), std::nullopt);
}

TEST(Znodes, DataIsSetAtTheRightVersion) {
  Replica replica;
  replica.create("/a", "0");
  EXPECT_EQ(replica.set("/a", "1", 0), Error::ok);
  EXPECT_EQ(replica.set("/a", "2", 0), Error::bad_version);
  EXPECT_EQ(replica.data("/a"), "1");
  EXPECT_EQ(replica.set("/none", "1"), Error::no_node);
  EXPECT_EQ(replica.set("/a/", "1"), Error::bad_arguments);
  EXPECT_EQ(replica.set("/", "root"), Error::ok);
  EXPECT_EQ(replica.data("/"), "root");
  EXPECT_EQ(replica.data(""), "root");
  EXPECT_EQ(replica.ask(OpCode::check, PathAndVersionRequest{"/a", 1}).error, Error::ok);
  EXPECT_EQ(replica.ask(OpCode::check, PathAndVersionRequest{"/a", 0}).error, Error::bad_version);
}

TEST(Znodes, AnEmptiedContainerGoesAndAFreshOneStays) {
  Replica replica;
  EXPECT_EQ(replica.create("/c", "", CreateMode::container).stat.ephemeral_owner, 0);
  replica.pass(2 * container_rest);
  EXPECT_TRUE(replica.stat("/c"));
  replica.create("/c/a");
  replica.pass(2 * container_rest);
  replica.remove("/c/a");
  replica.pass(container_rest - 1s);
  EXPECT_TRUE(replica.stat("/c"));
  replica.pass(1s);
  EXPECT_FALSE(replica.stat("/c"));
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Znodes, ANodeWithATimeToLiveGoesWhenItIsLeftAlone) {
  Replica replica;
  EXPECT_EQ(replica.create_with_ttl("/t", 0).error, Error::bad_arguments);
  EXPECT_EQ(replica.create_with_ttl("/t", 5000, CreateMode::persistent).error, Error::bad_arguments);
  EXPECT_EQ(replica.create("/t", "", CreateMode::persistent_with_ttl).error, Error::bad_arguments);
  EXPECT_EQ(replica.create_with_ttl("/t", 5000).stat.ephemeral_owner, 0);
  replica.tick({});
  replica.pass(4s);
  replica.set("/t", "touched");
  replica.pass(4s);
  ASSERT_TRUE(replica.stat("/t"));
  EXPECT_EQ(replica.create("/t/child").error, Error::ok);
  replica.pass(10s);
  ASSERT_TRUE(replica.stat("/t"));
  replica.remove("/t/child");
  replica.tick(0s);
  EXPECT_FALSE(replica.stat("/t"));
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(Znodes, AllBelowAreCounted) {
  Replica replica;
  for (const auto path : {"/a", "/a/b", "/a/b/c", "/a-b", "/a-b/c", "/a/d"}) replica.create(path);
  const auto count = [&](std::string_view path) {
    const Answer answer = replica.read(OpCode::get_all_children_number, PathRequest{path});
    return jute::decode<GetAllChildrenNumberResponse>(answer.body.view())->total_number;
  };
  EXPECT_EQ(count("/a"), 3);
  EXPECT_EQ(count("/"), 9);
  EXPECT_EQ(replica.children("/a"), (std::vector<std::string>{"b", "d"}));
}

TEST(Znodes, ALargeParentIsNotWrittenWithEachChild) {
  Replica replica;
  replica.create("/a", std::string(100'000, 'x'));
  replica.create("/a/first");
  const auto before = replica.engine().bytes_unflushed();
  for (int i = 0; i < 100; ++i) replica.create("/a/n", "", CreateMode::persistent_sequential);
  EXPECT_LT(replica.engine().bytes_unflushed() - before, 100'000);
  EXPECT_EQ(replica.stat("/a")->num_children, 101);
}

TEST(Znodes, PathsAreWhatZooKeeperTakes) {
  for (const auto path : {"/", "/a", "/a/b", "/a.b", "/..a", "/...", "/ ", "/\xc3\xa4"})
    EXPECT_TRUE(is_path(path)) << path;
  for (const std::string_view path :
       {"", "a", "//", "/a/", "/a//b", "/.", "/..", "/a/./b", "/a/../b", "/\x01", "/\x7f", "/\xc2\x80",
        "/\xee\x80\x80", "/\xff", "/\xc3", "/\xf0\x9f\x98\x80"})
    EXPECT_FALSE(is_path(path)) << path;
  EXPECT_FALSE(is_path(std::string_view("/a\0b", 4)));
}

TEST(Znodes, TheConfigurationIsANode) {
  Replica replica;
  const std::string servers = "server.1=a:2888:3888:participant;0.0.0.0:2181";
  replica.apply(Configure{servers, replica.now});
  const std::int64_t version = replica.model().zxid();
  EXPECT_EQ(replica.data("/zookeeper/config"), fmt::format("{}\nversion={:x}", servers, version));
  replica.apply(Configure{servers, replica.now});
  EXPECT_EQ(replica.model().zxid(), version);
  EXPECT_EQ(replica.set("/zookeeper/config", "x"), Error::no_auth);

  replica.identities = {super_identity()};
  const auto change = [&](const ReconfigRequest& request) {
    return replica.ask(OpCode::reconfig, request).error;
  };
  EXPECT_EQ(change({.joining_servers = "server.2=b:2888:3888"}), Error::bad_arguments);
  EXPECT_EQ(change({.new_members = "server.2=b:2888:3888;2181", .cur_config_id = 5}), Error::bad_version);
  EXPECT_EQ(change({.new_members = "server.2=b:2888:3888;2181", .cur_config_id = version}), Error::ok);
  EXPECT_TRUE(replica.data("/zookeeper/config")->starts_with("server.2=b:2888:3888;2181\nversion="));
}

}  // namespace
}  // namespace quorate::models::znode
