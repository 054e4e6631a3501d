// The wire, from a client's side, in front of a node that does what the test says.
#include <gmock/gmock.h>

#include "core/rng.h"
#include "zookeeper/api/testing/scripted.h"

namespace quorate::api::zookeeper {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::Served;
using testing::WireClient;
using znode::OpCode;

const znode::PathAndWatchRequest node_a{.path = "/a"};
const znode::SetDataRequest set_a{.path = "/a", .data = "x"};

TEST(ZookeeperPort, ANewSessionIsACommand) {
  Served served;
  WireClient client(served);
  client.greet(-1);  // as some clients say for "none"
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  EXPECT_EQ(std::get<znode::OpenSession>(served.node.proposed[0].first).timeout, 10'000);
  served.node.commit(znode::make_answer(
      2, znode::Error::ok,
      jute::encode(znode::ConnectResponse{.timeout = 9000, .session = 77, .password = "0123456789abcdef"})));
  const std::string frame = client.frame();
  const auto response = jute::decode<znode::ConnectResponse>(frame);
  EXPECT_EQ(response->session, 77);
  EXPECT_EQ(response->timeout, 9000);
  EXPECT_EQ(frame.size(), 37U);  // with the byte that tells whether this server may only read
  EXPECT_EQ(served.node.scripted.identities, (std::vector<znode::Identity>{{"ip", "127.0.0.1"}}));
}

TEST(ZookeeperPort, OldClientsKnowOfNoReadOnlyByte) {
  Served served;
  WireClient client(served);
  client.greet(0, 0, false);
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  served.node.commit(
      znode::make_answer(2, znode::Error::ok,
                         jute::encode(znode::ConnectResponse{.session = 1, .password = "0123456789abcdef"})));
  EXPECT_EQ(client.frame().size(), 36U);
}

TEST(ZookeeperPort, ASessionOfBeforeMovesHereOrIsToldThatItIsGone) {
  Served served;
  WireClient client(served);
  client.greet(42);
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  const auto& move = std::get<znode::MoveSession>(served.node.proposed[0].first);
  EXPECT_EQ(move.session, 42);
  EXPECT_EQ(move.password, "secret");
  served.node.commit(znode::make_answer(2, znode::Error::session_expired));
  const std::string frame = client.frame();
  const auto response = jute::decode<znode::ConnectResponse>(frame);
  EXPECT_EQ(response->session, 0);
  EXPECT_EQ(response->timeout, 0);
  EXPECT_EQ(response->password.size(), 16U);
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, WhoSawMoreThanThisServerWaitsUntilItHasCaughtUp) {
  Served served;
  WireClient client(served);
  client.greet(42, 100);
  ASSERT_TRUE(client.raw().until([&] { return served.node.barriers.size() == 1; }));
  EXPECT_TRUE(served.node.proposed.empty());
  served.node.scripted.last = 100;
  served.node.barriers[0](Index(1));
  EXPECT_EQ(served.node.proposed.size(), 1U);

  WireClient stranger(served);
  stranger.greet(42, 101);
  ASSERT_TRUE(stranger.raw().until([&] { return served.node.barriers.size() == 2; }));
  served.node.barriers[1](Index(1));
  EXPECT_TRUE(stranger.raw().until_closed());
}

TEST(ZookeeperPort, RequestsAreCarriedOutAndAnsweredInOrder) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.raw().write(client.request(1, OpCode::set_data, set_a) + client.request(2, OpCode::set_data, set_a) +
                     client.request(3, OpCode::get_data, node_a) +
                     client.request(4, OpCode::set_data, set_a) + client.request(5, OpCode::exists, node_a));
  auto& node = served.node;
  ASSERT_TRUE(client.raw().until([&] { return node.proposed.size() == 2; }));  // the third waits for the read
  auto second = std::move(node.proposed[1].second);
  second(znode::make_answer(4, znode::Error::no_node));
  EXPECT_TRUE(node.scripted.reads.empty());
  node.commit(znode::make_answer(3, znode::Error::ok, "one"));
  EXPECT_THAT(node.scripted.reads, ElementsAre("/a"));
  ASSERT_EQ(node.proposed.size(),
            2U);  // the second, whose outcome is told already, and the one behind the read
  node.proposed.pop_front();
  node.commit();

  EXPECT_EQ(client.reply().body, "one");
  const auto failed = client.reply();
  EXPECT_EQ(failed.xid, 2);
  EXPECT_EQ(failed.error, znode::Error::no_node);
  for (const std::int32_t xid : {3, 4, 5}) EXPECT_EQ(client.reply().xid, xid);
}

// The node keeps the order of commands only within a stream.
TEST(ZookeeperPort, TheWritesOfEachConnectionAreAStreamOfTheirOwn) {
  Served served;
  WireClient one(served);
  one.open(7);
  WireClient other(served);
  other.open(8);
  const auto& streams = served.node.streams;
  one.ask(1, OpCode::set_data, set_a);
  one.ask(2, OpCode::set_data, set_a);
  ASSERT_TRUE(one.raw().until([&] { return streams.size() == 2; }));
  other.ask(1, OpCode::set_data, set_a);
  ASSERT_TRUE(other.raw().until([&] { return streams.size() == 3; }));
  EXPECT_THAT(streams, ::testing::Each(::testing::Ne(0U)));
  EXPECT_EQ(streams[0], streams[1]);
  EXPECT_NE(streams[0], streams[2]);
}

TEST(ZookeeperPort, AReconfigRunsAloneAndIsAnsweredInItsPlace) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::set_data, set_a);
  client.ask(2, OpCode::reconfig, znode::ReconfigRequest{.leaving_servers = "3"});
  client.ask(3, OpCode::set_data, set_a);
  ASSERT_TRUE(client.raw().until([&] { return served.port.unanswered() == 3; }));
  for (const std::int32_t xid : {1, 2, 3}) {
    ASSERT_EQ(served.node.proposed.size(), 1U);
    served.node.commit();
    EXPECT_EQ(client.reply().xid, xid);
  }
}

TEST(ZookeeperPort, ReadsBehindAWriteWaitUntilAnswersAreTaken) {
  Served served({.max_unread = 100});
  WireClient client(served);
  client.open(7);
  client.ask(0, OpCode::set_data, set_a);
  for (int xid = 1; xid < 100; ++xid) client.ask(xid, OpCode::get_data, node_a);
  ASSERT_TRUE(client.raw().until([&] { return served.port.unanswered() == 100; }));
  served.node.commit();
  EXPECT_LT(served.node.scripted.reads.size(), 10U);
  for (int xid = 0; xid < 100; ++xid) ASSERT_EQ(client.reply().xid, xid);
}

TEST(ZookeeperPort, TheLastRequestOfAConnectionKeepsItsSessionAlive) {
  Served served;
  Pulse(served.port.pulses(), 7, std::chrono::hours(1)).heard();
  ASSERT_TRUE(served.until([&] { return !served.node.touches.empty(); }));
  EXPECT_THAT(served.node.touches[0].sessions, ElementsAre(7));
}

TEST(ZookeeperPort, SyncWaitsForTheOthers) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::sync, znode::PathRequest{"/s"});
  client.ask(2, OpCode::get_data, node_a);
  ASSERT_TRUE(client.raw().until([&] { return served.node.barriers.size() == 1; }));
  EXPECT_TRUE(served.node.scripted.reads.empty());
  served.node.barriers[0](Index(1));
  EXPECT_THAT(served.node.scripted.reads, ElementsAre("/s", "/a"));
  EXPECT_EQ(client.reply().xid, 1);
}

TEST(ZookeeperPort, EventsComeBeforeAnswersThatMayTellOfTheChange) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::set_data, set_a);
  auto& node = served.node;
  ASSERT_TRUE(client.raw().until([&] { return node.proposed.size() == 1; }));
  // One batch: the client's own change, then somebody else's, which it watches.
  const auto own = znode::make_answer(++node.scripted.last, znode::Error::ok);
  ++node.scripted.last;
  node.scripted.sessions_of[7]->event(node.scripted.changed("/watched"));
  node.commit(own);
  EXPECT_EQ(client.reply().xid, 1);
  EXPECT_EQ(client.reply().xid, znode::xid::notification);

  client.ask(znode::xid::set_watches, OpCode::set_watches, znode::SetWatchesRequest{});
  EXPECT_THAT(client.reply().body, HasSubstr("/missed"));
  EXPECT_EQ(client.reply().xid, znode::xid::set_watches);
}

TEST(ZookeeperPort, RequestsWaitWhileTheNodeHasTooMuchToDo) {
  Served served;
  WireClient client(served);
  client.open(7);
  served.node.crowded = true;
  client.ask(1, OpCode::set_data, set_a);
  client.ask(2, OpCode::get_data, node_a);
  ASSERT_TRUE(served.until([&] { return served.port.unanswered() == 2; }));
  EXPECT_TRUE(served.node.proposed.empty());
  served.node.crowded = false;
  ASSERT_TRUE(served.until([&] { return served.node.proposed.size() == 1; }));
  served.node.commit();
  EXPECT_EQ(client.reply().xid, 1);
  EXPECT_EQ(client.reply().xid, 2);
}

TEST(ZookeeperPort, PingsAreAnsweredWhileOthersWait) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::set_data, set_a);
  client.raw().write(client.framed(jute::encode(znode::RequestHeader{znode::xid::ping, OpCode::ping})));
  const auto pong = client.reply();
  EXPECT_EQ(pong.xid, znode::xid::ping);
  EXPECT_EQ(pong.zxid, served.node.scripted.last);
}

TEST(ZookeeperPort, AnIdentityHoldsForWhatFollows) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(znode::xid::auth, OpCode::auth, znode::AuthPacket{0, "digest", "me:secret"});
  EXPECT_EQ(client.reply().error, znode::Error::ok);
  client.ask(1, OpCode::set_data, set_a);
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  EXPECT_EQ(served.node.request(0).identities.size(), 2U);
  EXPECT_EQ(served.node.request(0).identities, served.node.scripted.identities);

  client.ask(znode::xid::auth, OpCode::auth, znode::AuthPacket{0, "none-such", "x"});
  EXPECT_EQ(client.reply().error, znode::Error::auth_failed);
}

TEST(ZookeeperPort, PasswordsAreHashedAsConfigured) {
  Served served({.digest_algorithm = "SHA256"});
  WireClient client(served);
  client.open(7);
  client.ask(znode::xid::auth, OpCode::auth, znode::AuthPacket{0, "digest", "ann:pw"});
  EXPECT_EQ(client.reply().error, znode::Error::ok);
  EXPECT_EQ(served.node.scripted.identities.back().id, "ann:lh/UWcNZdWum7ZlLKb8d+B5iAz+4cYtt89t5HkHobpM=");

  Served without({.digest_algorithm = ""});
  WireClient refused(without);
  refused.open(7);
  refused.ask(znode::xid::auth, OpCode::auth, znode::AuthPacket{0, "digest", "ann:pw"});
  EXPECT_EQ(refused.reply().error, znode::Error::auth_failed);
}

TEST(ZookeeperPort, ConnectionsBeyondTheBoundOfAllHostsAreClosed) {
  Served served({.max_connections = 1});
  WireClient first(served);
  first.open(7);
  WireClient second(served);
  second.greet();
  EXPECT_TRUE(second.raw().until_closed());
  EXPECT_EQ(served.port.counts.rejected, 1U);
}

TEST(ZookeeperPort, ATickBetweenTheLastAnswerAndItsWritingDoesNotDropIt) {
  Served served;
  http::Connection* accepted = nullptr;
  served.listener->speak([&](http::Connection& connection) {
    accepted = &connection;
    return served.port.speaker()(connection);
  });
  WireClient client(served);
  client.open(7);
  client.ask(5, OpCode::close_session, node_a);
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  served.node.commit();
  accepted->tick();
  EXPECT_EQ(client.reply().xid, 5);
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, WhoGoesOnElsewhereIsClosed) {
  Served served;
  WireClient client(served);
  client.open(7);
  served.node.scripted.sessions_of[7]->ended(znode::Error::session_moved);
  EXPECT_TRUE(client.raw().until_closed());
  EXPECT_TRUE(served.node.scripted.sessions_of.empty());
}

TEST(ZookeeperPort, NoAnswerComesFromBehindAGapInTheEvents) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::set_data, set_a);
  auto& node = served.node;
  ASSERT_TRUE(client.raw().until([&] { return node.proposed.size() == 1; }));
  node.scripted.sessions_of[7]->event(node.scripted.changed("/watched"));
  node.scripted.sessions_of[7]->ended(znode::Error::connection_loss);
  node.commit();
  EXPECT_EQ(client.reply().xid, znode::xid::notification);
  EXPECT_TRUE(client.raw().until_closed());
  EXPECT_TRUE(client.raw().received().empty()) << "the client takes it for proof that it was told everything";
}

TEST(ZookeeperPort, ClosingASessionIsAnswered) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.raw().write(client.framed(jute::encode(znode::RequestHeader{9, OpCode::close_session})));
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  served.node.scripted.sessions_of[7]->ended(znode::Error::session_expired);
  served.node.commit();
  EXPECT_EQ(client.reply().xid, 9);
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, SessionsThatWereHeardFromAreToldOf) {
  Served served({.min_timeout = milliseconds(60), .max_timeout = milliseconds(60)});
  WireClient client(served);
  client.greet();
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 1; }));
  served.node.commit(znode::make_answer(
      2, znode::Error::ok,
      jute::encode(znode::ConnectResponse{.timeout = 60, .session = 7, .password = "0123456789abcdef"})));
  (void)client.frame();
  const auto ping = client.framed(jute::encode(znode::RequestHeader{znode::xid::ping, OpCode::ping}));
  client.raw().write(ping);
  ASSERT_TRUE(client.raw().until([&] { return !served.node.touches.empty(); }));
  EXPECT_THAT(served.node.touches[0].sessions, ElementsAre(7));

  served.node.reachable = false;  // from now on the session runs out, and the client must look elsewhere
  client.raw().write(ping);
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, RequestsBeyondJuteMaxbufferEndTheConnection) {
  Served served({.max_request = 1000});
  WireClient client(served);
  client.open(7);
  client.say(jute::encode(znode::RequestHeader{1, OpCode::set_data}) + std::string(1000, 'x'));
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, WhatIsNoGreetingEndsTheConnection) {
  Served served;
  for (const std::string& words : {std::string("GET / HTTP/1.1\r\n\r\n"), std::string("\0\0\0\3abc", 7),
                                   std::string("\xff\xff\xff\xff....", 8), std::string("\0\0\0\0", 4)}) {
    WireClient client(served);
    client.raw().write(words);
    EXPECT_TRUE(client.raw().until_closed());
    EXPECT_TRUE(client.raw().received().empty());
  }
  EXPECT_TRUE(served.port.conversations().empty());
}

TEST(ZookeeperPort, UnknownRequestsAreToldSo) {
  Served served;
  WireClient client(served);
  client.open(7);
  client.ask(1, static_cast<OpCode>(99), node_a);
  EXPECT_EQ(client.reply().error, znode::Error::unimplemented);
  EXPECT_TRUE(client.raw().until_closed());
}

TEST(ZookeeperPort, AHostMayHaveSoManyConnections) {
  Served served({.max_from_host = 1});
  WireClient first(served);
  first.open(7);
  WireClient second(served);
  second.greet();
  EXPECT_TRUE(second.raw().until_closed());
  EXPECT_EQ(served.port.counts.rejected, 1U);
}

TEST(ZookeeperPort, WhateverBytesComeTheNextClientIsServed) {
  Served served;
  Rng rng(3);
  for (int i = 0; i < 300; ++i) {
    WireClient client(served);
    if (i % 4 != 0) client.open(100 + i);
    std::string bytes;
    for (int n = 0; n < 3; ++n) {
      const auto type = static_cast<OpCode>(static_cast<std::int32_t>(rng.between(0, 130)) - 12);
      bytes += client.request(n, type, set_a);
    }
    for (std::uint64_t n = rng.between(0, 4); n > 0; --n)
      bytes[rng.between(0, bytes.size() - 1)] = static_cast<char>(rng.between(0, 255));
    client.raw().write(std::string_view(bytes).substr(0, rng.between(1, bytes.size())));
    for (int turn = 0; turn < 5; ++turn) client.raw().read();
    while (!served.node.proposed.empty()) served.node.commit();
    while (!served.node.barriers.empty()) {
      auto done = std::move(served.node.barriers.front());
      served.node.barriers.pop_front();
      done(Index(1));
    }
  }
  WireClient client(served);
  client.open(7);
  client.ask(1, OpCode::get_data, node_a);
  EXPECT_EQ(client.reply().xid, 1);
}

TEST(ZookeeperPort, WhoDoesNotReadItsEventsIsLetGo) {
  Served served({.max_unread_events = 1U << 20U});
  WireClient client(served);
  client.open(7);
  auto& sessions = served.node.scripted.sessions_of;
  const auto event = served.node.scripted.changed(std::string(100'000, 'p'));
  for (int i = 0; i < 300 && !sessions.empty(); ++i) {  // far more than the system keeps for a connection
    sessions[7]->event(event);
    served.io.restart();
    served.io.poll();
  }
  EXPECT_TRUE(served.until([&] { return sessions.empty(); }));
}

TEST(ZookeeperPort, WhoAsksForMuchAtOnceIsHeardInTurns) {
  Served served({.max_unanswered = 10});
  WireClient client(served);
  client.open(7);
  std::string all;
  for (int i = 0; i < 100; ++i) all += client.request(i, OpCode::set_data, set_a);
  client.raw().write(all);
  ASSERT_TRUE(client.raw().until([&] { return served.node.proposed.size() == 10; }));
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(client.raw().until([&] { return !served.node.proposed.empty(); }));
    EXPECT_LE(served.node.proposed.size(), 10U);
    served.node.commit();
    EXPECT_EQ(client.reply().xid, i);
  }
}

}  // namespace
}  // namespace quorate::api::zookeeper
