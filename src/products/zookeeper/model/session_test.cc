// Sessions: their time, their passwords, their nodes, and who may speak for them.
#include <gtest/gtest.h>

#include "core/codec.h"
#include "zookeeper/model/test_support.h"

namespace quorate::models::znode {
namespace {

using test::Replica;

TEST(ZnodeSessions, PasswordsFollowFromTheIdAsInZooKeeper) {
  // What java.util.Random gives for seed 0.
  EXPECT_EQ(password_of(0xb3415c00), "\x60\xb4\x20\xbb\x38\x51\xd9\xd4\x7a\xcb\x93\x3d\xbe\x70\x39\x9b");
}

TEST(ZnodeSessions, IdsBeginWithTheServerAndGrow) {
  Replica replica;
  const std::int64_t first = replica.open_session();
  EXPECT_EQ(first >> 56, 1);
  replica.now -= 1000;
  EXPECT_EQ(replica.open_session(), first + 1);
  replica.now += 2000;
  EXPECT_GT(replica.open_session(), first + 1);
}

TEST(ZnodeSessions, EphemeralNodesGoWithTheirSession) {
  Replica replica;
  const std::int64_t session = replica.open_session();
  replica.create("/a");
  replica.create("/a/e", "", CreateMode::ephemeral, session);
  replica.create("/e", "", CreateMode::ephemeral, session);
  EXPECT_EQ(replica.stat("/e")->ephemeral_owner, session);
  EXPECT_EQ(replica.model().ephemerals(session), (std::vector<std::string>{"/a/e", "/e"}));
  EXPECT_EQ(replica.model().statistics().ephemerals, 2);
  const std::int64_t before = replica.model().zxid();
  EXPECT_EQ(replica.close(session), Error::ok);
  EXPECT_FALSE(replica.stat("/a/e"));
  EXPECT_FALSE(replica.stat("/e"));
  EXPECT_EQ(replica.model().zxid(), before + 1);
  EXPECT_EQ(replica.stat("/a")->pzxid, before + 1);
  EXPECT_EQ(replica.model().statistics().ephemerals, 0);
  EXPECT_EQ(replica.ask(OpCode::set_data, SetDataRequest{"/", "", -1}, session).error,
            Error::session_expired);
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

TEST(ZnodeSessions, ASessionEndsWhenNobodyHearsFromIt) {
  Replica replica;
  const std::int64_t silent = replica.open_session(10s);
  const std::int64_t heard = replica.open_session(10s);
  replica.create("/silent", "", CreateMode::ephemeral, silent);
  replica.create("/heard", "", CreateMode::ephemeral, heard);
  replica.begin_time();
  replica.pass(6s);
  replica.apply(Touch{{heard, 77}});
  replica.begin_time();
  replica.pass(4s - 1ms);
  EXPECT_TRUE(replica.stat("/silent"));
  replica.pass(1ms);
  EXPECT_FALSE(replica.stat("/silent"));
  EXPECT_TRUE(replica.stat("/heard"));
  replica.pass(6s);
  EXPECT_FALSE(replica.stat("/heard"));
  EXPECT_EQ(replica.model().periodic({}), std::nullopt);  // time matters to nobody any more
  EXPECT_EQ(replica.inspect(), std::nullopt);
}

// A leader that was away, or a new one, does not know how long nobody could be heard.
TEST(ZnodeSessions, TimeThatNobodyCouldBeHeardInDoesNotCount) {
  Replica replica;
  replica.create("/e", "", CreateMode::ephemeral, replica.open_session(5s));
  replica.begin_time();
  replica.tick(1h);
  EXPECT_TRUE(replica.stat("/e"));
  const auto ticks = [&] { return load_state(replica.engine()).ticks; };
  replica.apply(Tick{{NodeId(2), 1, 10h}, ticks()});
  replica.apply(Tick{{NodeId(1), 1, 20h}, ticks()});
  replica.apply(Tick{{NodeId(1), 1, 30h}, 0});  // of one who had not applied the others
  EXPECT_TRUE(replica.stat("/e"));
  EXPECT_EQ(load_state(replica.engine()).log_time, 1s);
}

TEST(ZnodeSessions, ASessionMovesWithItsPassword) {
  Replica replica;
  const std::int64_t session = replica.open_session();
  test::Listener before;
  replica.connect(before, session);
  const Request late = replica.make(OpCode::set_data, SetDataRequest{"/", "late", -1}, session);
  EXPECT_EQ(replica.move_session(session, "wrong").error, Error::session_expired);
  EXPECT_EQ(replica.move_session(session + 1, password_of(session + 1)).error, Error::session_expired);
  EXPECT_FALSE(before.why);

  const Answer moved = replica.move_session(session, password_of(session));
  EXPECT_EQ(jute::decode<ConnectResponse>(moved.body.view())->session, session);
  EXPECT_EQ(before.why, Error::session_moved);
  EXPECT_EQ(replica.apply(late).error, Error::session_moved);
  EXPECT_EQ(replica.ask(OpCode::set_data, SetDataRequest{"/", "now", -1}, session).error, Error::ok);
  EXPECT_EQ(replica.data("/"), "now");
}

TEST(ZnodeSessions, WhoIsConnectedIsToldOfTheEnd) {
  Replica replica;
  const std::int64_t session = replica.open_session(5s);
  test::Listener listener;
  replica.connect(listener, session);
  replica.begin_time();
  replica.pass(5s);
  EXPECT_EQ(listener.why, Error::session_expired);

  test::Listener late;  // the session was gone when the connection came
  replica.connect(late, session);
  EXPECT_EQ(late.why, Error::session_expired);
}

TEST(ZnodeSessions, TheRestOfTheModelGoesOnFromWhatIsStored) {
  Replica replica;
  const std::int64_t session = replica.open_session(5s);
  replica.create("/e", "", CreateMode::ephemeral, session);
  replica.begin_time();
  replica.pass(3s);
  const Bytes digest = replica.model().digest();
  replica.reopen();
  EXPECT_EQ(replica.model().digest(), digest);
  EXPECT_EQ(replica.model().sessions().front().left, 2000);
  EXPECT_EQ(replica.ask(OpCode::set_data, SetDataRequest{"/e", "", -1}, session).error, Error::ok);
  replica.pass(2s);
  EXPECT_FALSE(replica.stat("/e"));
}

TEST(ZnodeSessions, CommandsThatAreNoneAreRefusedAlike) {
  Replica replica;
  storage::Transaction txn(replica.engine());
  const std::int64_t before = replica.model().zxid();
  for (const std::string_view text : {"", "\xff", "garbage"})
    EXPECT_EQ(parse_answer(replica.model().apply(Bytes::copy(text), txn)).error, Error::marshalling_error);
  EXPECT_EQ(replica.ask(OpCode::get_data, PathAndWatchRequest{"/"}).error, Error::unimplemented);
  EXPECT_EQ(replica.ask(OpCode::delete_container, PathRequest{"/"}).error, Error::unimplemented);
  EXPECT_EQ(replica.read(OpCode::sasl, PathRequest{}).error, Error::unimplemented);
  EXPECT_EQ(replica.model().zxid(), before + 1);  // the session's
}

}  // namespace
}  // namespace quorate::models::znode
