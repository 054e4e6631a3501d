#include <gtest/gtest.h>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using Events = std::vector<std::string>;

struct Watching : testing::Test {
  Watching() : connection(replica.connect(listener)) {}
  void get(std::string_view path) {
    replica.read(OpCode::get_data, PathAndWatchRequest{path, true}, connection);
  }
  void exists(std::string_view path) {
    replica.read(OpCode::exists, PathAndWatchRequest{path, true}, connection);
  }
  void list(std::string_view path) {
    replica.read(OpCode::get_children, PathAndWatchRequest{path, true}, connection);
  }
  void add(std::string_view path, AddWatchMode mode) {
    const Answer answer = replica.read(OpCode::add_watch, AddWatchRequest{path, mode}, connection);
    EXPECT_EQ(answer.body, std::string_view("\0\0\0\0", 4));
  }
  Error check(std::string_view path, WatcherType type) {
    return replica.read(OpCode::check_watches, WatchesRequest{path, type}, connection).error;
  }
  Error remove(std::string_view path, WatcherType type) {
    return replica.read(OpCode::remove_watches, WatchesRequest{path, type}, connection).error;
  }

  test::Replica replica;
  test::Listener listener;
  ConnectionId connection;
};

TEST_F(Watching, DataIsWatchedOnce) {
  replica.create("/a");
  get("/a");
  replica.create("/a/b");
  replica.set("/a", "1");
  replica.set("/a", "2");
  EXPECT_EQ(listener.events, Events{"changed /a"});
  EXPECT_EQ(listener.zxids.front() + 1, replica.model().zxid());
}

TEST_F(Watching, ANodeThatIsNotThereCanBeWaitedFor) {
  exists("/a");
  get("/b");
  list("/b");
  replica.create("/b");
  replica.create("/a");
  EXPECT_EQ(listener.take(), Events{"created /a"});
  exists("/a");
  replica.remove("/a");
  EXPECT_EQ(listener.take(), Events{"deleted /a"});
}

TEST_F(Watching, ChildrenAreWatchedOnce) {
  replica.create("/a");
  list("/a");
  replica.set("/a", "");
  replica.create("/a/b");
  replica.create("/a/c");
  EXPECT_EQ(listener.take(), Events{"children /a"});
  list("/a");
  replica.remove("/a/b");
  EXPECT_EQ(listener.take(), Events{"children /a"});
  list("/");
  replica.create("/d");
  EXPECT_EQ(listener.take(), Events{"children /"});
}

TEST_F(Watching, ADeletionIsToldOnceToWhoWatchesDataAndChildren) {
  replica.create("/a");
  get("/a");
  list("/a");
  list("/");
  replica.remove("/a");
  EXPECT_EQ(listener.take(), (Events{"deleted /a", "children /"}));
  EXPECT_EQ(replica.model().statistics().watches, 0);
}

TEST_F(Watching, PersistentWatchesStay) {
  add("/a", AddWatchMode::persistent);
  replica.create("/a");
  replica.create("/a/b");
  replica.set("/a", "");
  replica.set("/a/b", "");
  replica.remove("/a/b");
  replica.remove("/a");
  EXPECT_EQ(listener.events,
            (Events{"created /a", "children /a", "changed /a", "children /a", "deleted /a"}));
}

TEST_F(Watching, RecursiveWatchesTellOfAllBelowButNotOfChildren) {
  add("/a", AddWatchMode::persistent_recursive);
  replica.create("/a");
  replica.create("/a/b");
  replica.create("/ab");
  replica.set("/a/b", "");
  replica.create("/a/b/c");
  replica.remove("/a/b/c");
  EXPECT_EQ(listener.take(),
            (Events{"created /a", "created /a/b", "changed /a/b", "created /a/b/c", "deleted /a/b/c"}));
  get("/a/b");
  add("/", AddWatchMode::persistent_recursive);
  replica.set("/a/b", "");
  EXPECT_EQ(listener.take(), Events{"changed /a/b"});  // once, however many watches there are
}

TEST_F(Watching, WatchesAreFoundAndRemovedByTheirWay) {
  replica.create("/a");
  EXPECT_EQ(check("/a", WatcherType::any), Error::no_watcher);
  get("/a");
  EXPECT_EQ(check("/a", WatcherType::data), Error::ok);
  EXPECT_EQ(check("/a", WatcherType::children), Error::no_watcher);
  add("/a", AddWatchMode::persistent);
  EXPECT_EQ(remove("/a", WatcherType::children), Error::no_watcher);
  EXPECT_EQ(remove("/a", WatcherType::persistent), Error::ok);
  EXPECT_EQ(check("/a", WatcherType::data), Error::ok);
  EXPECT_EQ(remove("/a", WatcherType::any), Error::ok);
  EXPECT_EQ(remove("/a", WatcherType::any), Error::no_watcher);
  replica.set("/a", "");
  EXPECT_TRUE(listener.events.empty());
}

TEST_F(Watching, WhatWasMissedIsToldWhenWatchesAreSetAnew) {
  for (const auto path : {"/same", "/set", "/gone", "/grown"}) replica.create(path);
  const std::int64_t seen = replica.model().zxid();
  replica.set("/set", "");
  replica.remove("/gone");
  replica.create("/grown/child");
  replica.create("/come");
  const Answer answer = replica.read(OpCode::set_watches2,
                                     SetWatches2Request{.relative_zxid = seen,
                                                        .data_watches = {"/same", "/set", "/gone"},
                                                        .exist_watches = {"/come", "/never"},
                                                        .child_watches = {"/same", "/grown", "/gone"},
                                                        .persistent_watches = {"/p"},
                                                        .persistent_recursive_watches = {"/r"}},
                                     connection);
  EXPECT_EQ(answer.error, Error::ok);
  EXPECT_EQ(listener.take(),
            (Events{"changed /set", "deleted /gone", "created /come", "children /grown", "deleted /gone"}));
  for (const auto path : {"/same/child", "/never", "/p", "/r", "/r/child"}) replica.create(path);
  replica.set("/same", "");
  EXPECT_EQ(listener.take(), (Events{"children /same", "created /never", "created /p", "created /r",
                                     "created /r/child", "changed /same"}));
}

TEST_F(Watching, WhoMayNotReadIsNotTold) {
  const Identity reader = digest_identity("joe:secret");
  replica.identities = {reader};
  add("/a", AddWatchMode::persistent);
  exists("/a");
  replica.create("/a", "", CreateMode::persistent, 0, {{permission::all, reader}});
  EXPECT_TRUE(listener.take().empty());
  replica.model().identify(connection, {reader});
  replica.set("/a", "");
  EXPECT_EQ(listener.take(), Events{"changed /a"});
}

TEST_F(Watching, EventsOfABatchComeInOrderAndBeforeAnyAnswerThatShowsThem) {
  replica.create("/a");
  get("/a");
  exists("/b");
  storage::Transaction txn(replica.engine());
  const auto apply = [&](const Request& request) { replica.model().apply(encode(request), txn); };
  apply(replica.make(OpCode::create, CreateRequest{"/b", "", test::open_acl, 0}));
  apply(replica.make(OpCode::set_data, SetDataRequest{"/a", "", -1}));
  EXPECT_TRUE(listener.events.empty());  // not committed yet
  replica.model().committed(Index(99));
  EXPECT_EQ(listener.events, (Events{"created /b", "changed /a"}));
  EXPECT_LT(listener.zxids.front(), listener.zxids.back());
}

TEST_F(Watching, AConnectionTakesItsWatchesAlong) {
  test::Listener other;
  const ConnectionId second = replica.connect(other);
  for (const auto path : {"/a", "/b", "/c"}) exists(path);
  replica.read(OpCode::exists, PathAndWatchRequest{"/a", true}, second);
  Statistics statistics = replica.model().statistics();
  EXPECT_EQ(statistics.watches, 4);
  EXPECT_EQ(statistics.watched_paths, 3);
  EXPECT_EQ(statistics.watching_connections, 2);
  EXPECT_EQ(replica.model().watches().size(), 2);
  replica.model().disconnect(connection);
  statistics = replica.model().statistics();
  EXPECT_EQ(statistics.watches, 1);
  EXPECT_EQ(statistics.watched_paths, 1);
  replica.create("/a");
  EXPECT_TRUE(listener.events.empty());
  EXPECT_EQ(other.events, Events{"created /a"});
}

// What was missed nobody knows; who comes again asks for it.
TEST_F(Watching, AnotherStateEndsConnections) {
  replica.model().open(replica.engine());
  EXPECT_EQ(listener.why, Error::connection_loss);
}

}  // namespace
}  // namespace quorate::models::znode
