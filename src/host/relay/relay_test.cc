#include <random>

#include "relay/test_nodes.h"
#include "tls/testing/authority.h"

namespace quorate::relay {
namespace {

namespace asio = boost::asio;

TEST_F(RelayTest, CarriesBytesOfManyClientsBothWays) {
  start();
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < 12; ++i) connect(texts.emplace_back(numbers(1'000'000, i * 1'000'000)));
  auto text = texts.begin();
  for (Client& client : clients) {
    ASSERT_TRUE(until([&] { return client.got.size() >= text->size(); }));
    EXPECT_TRUE(client.got == *text++);
    client.socket.close();
  }
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, TheFarEndSpeaksHttpAndKnowsTheClientsAddress) {
  start();
  Client& first = talking();
  EXPECT_EQ(nodes[2].served.remote, "127.0.0.1:" + std::to_string(first.socket.local_endpoint().port()));
  EXPECT_FALSE(nodes[2].served.secure);
  nodes[2].listener->speak(nullptr);
  Client& client = connect("GET /big?3000000 HTTP/1.1\r\nhost: t\r\nconnection: close\r\n\r\n");
  ASSERT_TRUE(until([&] { return client.ended; }));
  EXPECT_TRUE(client.got.ends_with("/big?3000000||" + std::string(3'000'000, 'x')));
}

TEST_F(RelayTest, CarriesBytesToAListenerOnAnotherReactor) {
  far_io = &beside;
  start();
  const std::string text = numbers(3'000'000);
  Client& client = connect(text);
  ASSERT_TRUE(until([&] { return client.got.size() >= text.size(); }));
  EXPECT_TRUE(client.got == text);
  EXPECT_EQ(nodes[2].served.remote, "127.0.0.1:" + std::to_string(client.socket.local_endpoint().port()));
  client.socket.close();
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, LastWordsAndShutdownsCrossToAnotherReactor) {
  far_io = &beside;
  start();
  Client& sent_away = talking();
  nodes[2].served.last_words = numbers(1'000'000);
  Client& answered = connect("question");
  answered.socket.shutdown(http::Tcp::socket::shutdown_send);
  ASSERT_TRUE(until([&] { return answered.ended; }));
  EXPECT_TRUE(answered.got == nodes[2].served.last_words);
  nodes[1].listener->shutdown([] {});
  ASSERT_TRUE(until([&] { return sent_away.ended; }));
  EXPECT_EQ(sent_away.got, "hellogo away");
}

TEST_F(RelayTest, AListenerOnAnotherReactorThatHasClosedEndsTheTunnel) {
  far_io = &beside;
  start();
  nodes[2].listener->close();
  Client& client = connect("hello");
  EXPECT_TRUE(until([&] { return client.ended; }));
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, TheFarEndKnowsTheClientsCertificate) {
  tls::testing::Authority authority{"test authority"};
  const auto server = authority.issue("server");
  const auto alice = authority.issue("alice");
  tls::Settings settings;
  settings.certificate = server.certificate;
  settings.key = server.key;
  settings.ca = authority.ca();
  const auto context = tls::Context::open(tls::Side::server, settings).value();
  start(patient, context.get());
  asio::ssl::context shown(asio::ssl::context::tls_client);
  shown.use_certificate_chain_file(alice.certificate);
  shown.use_private_key_file(alice.key, asio::ssl::context::pem);
  asio::ssl::stream<http::Tcp::socket> stream(io, shown);
  stream.next_layer().connect({asio::ip::address_v4::loopback(), nodes[1].listener->port()});
  const std::string text = numbers(600'000);
  std::string got(text.size(), '\0');
  bool done = false;
  stream.async_handshake(asio::ssl::stream_base::client, [&](const auto&) {
    asio::async_write(stream, asio::buffer(text), [](const auto&, std::size_t) {});
    asio::async_read(stream, asio::buffer(got), [&](const auto&, std::size_t) { done = true; });
  });
  EXPECT_TRUE(until([&] { return done; }));
  EXPECT_TRUE(got == text);
  EXPECT_TRUE(nodes[2].served.secure);
  EXPECT_EQ(nodes[2].served.subject, "CN=alice");
  EXPECT_EQ(nodes[2].served.certificate_name, "alice");
  stream.next_layer().close();
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, AListenerAdoptsASocketWithoutListening) {
  start();
  http::Tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
  Client& client = clients.emplace_back(io, acceptor.local_endpoint().port());
  nodes[2].listener->adopt(acceptor.accept());
  client.send("hello");
  client.read();
  EXPECT_TRUE(until([&] { return client.got == "hello"; }));
}

TEST_F(RelayTest, WhatTheFarEndWroteBeforeItClosedArrives) {
  start();
  const std::string words = nodes[2].served.last_words = numbers(20'000'000);
  Client& client = connect("?", false);
  ASSERT_TRUE(
      until([&] { return nodes[2].served.open == 1 && nodes[2].served.latest->transport().blocked(); }));
  nodes[2].served.latest->close();
  client.read();
  ASSERT_TRUE(until([&] { return client.ended; }));
  EXPECT_TRUE(client.got == words);
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, AClientThatShutsItsSideDownGetsTheAnswer) {
  start();
  Client& client = clients.emplace_back(io, nodes[1].listener->port());
  asio::write(client.socket, asio::buffer("ruok", 4));
  client.socket.shutdown(http::Tcp::socket::shutdown_send);
  client.read();
  ASSERT_TRUE(until([&] { return client.ended; }));
  EXPECT_EQ(client.got, "ruok");
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, AClientThatLeavesAFarEndThatDoesNotReadLeavesNothing) {
  start({.open = patient.open, .look = 5 * ms, .idle_looks = 2, .patience = 40});
  nodes[2].served.deaf = true;
  talking().socket.close();
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, AHolderThatRefusesIsPassedOver) {
  start();
  holders = {NodeId(2), NodeId(3)};
  nodes[2].relay->offer(keyspace, nullptr);
  talking();
  nodes[2].relay->offer(keyspace, nodes[2].listener.get());
  nodes[2].listener->close();
  talking();
  EXPECT_EQ(nodes[2].served.heard, "");
  EXPECT_EQ(nodes[3].served.heard, "hellohello");
  nodes[3].relay->offer(keyspace, nullptr);
  Client& unserved = connect("hello");
  EXPECT_TRUE(until([&] { return unserved.ended; }));
  holders.clear();
  Client& alone = connect("hello");
  EXPECT_TRUE(until([&] { return alone.ended; }));
}

TEST_F(RelayTest, AHolderWhoseAnswerIsLateGetsNoByte) {
  Timing hasty = patient;
  hasty.open = 300 * ms;
  start(hasty);
  holders = {NodeId(2), NodeId(3)};
  std::vector<Bytes> late;
  lose = [&](std::uint64_t from, std::uint64_t, const Bytes& frame) {
    if (from == 2) late.push_back(frame);
    return from == 2;
  };
  Client& client = talking();
  lose = nullptr;
  for (const Bytes& frame : late) deliver(2, 1, frame);
  client.socket.close();
  EXPECT_TRUE(all_gone());
  EXPECT_EQ(nodes[2].served.heard, "");
  EXPECT_EQ(nodes[3].served.heard, "hello");
}

TEST_F(RelayTest, AClientIsClosedIfNoHolderAnswers) {
  Timing hasty = patient;
  hasty.open = 5 * ms;
  start(hasty);
  holders = {NodeId(2), NodeId(3)};
  lose = [](auto, auto, const auto&) { return true; };
  Client& client = connect("hello");
  EXPECT_TRUE(until([&] { return client.ended; }));
  lose = nullptr;
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, TheOnlyHolderIsAskedAgainIfTheOpenWasLost) {
  start();
  lose_one<Open>(1);
  talking();
  EXPECT_EQ(nodes[2].served.heard, "hello");
}

TEST_F(RelayTest, ALostLastFrameEndsBothEnds) {
  start();
  for (const std::uint64_t sender : {1U, 2U}) {
    Client& client = talking();
    lose_one<Data>(sender);
    client.send("last");
    EXPECT_TRUE(until([&] { return client.ended; }));
    EXPECT_EQ(client.got, "hello");
    EXPECT_TRUE(all_gone());
  }
}

TEST_F(RelayTest, ALostCreditOrCloseIsNoticed) {
  start();
  lose_one<Credit>(2);
  connect(numbers(1'000'000));
  EXPECT_TRUE(until([&] { return clients.back().ended; }));
  EXPECT_TRUE(all_gone());
  lose_one<Close>(2);
  talking();
  nodes[2].served.latest->close();
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, IdleTunnelsEndWithTheirLink) {
  start();
  talking();
  lose = [](auto, auto, const auto&) { return true; };
  nodes[1].relay->disconnected(NodeId(2));
  lose = nullptr;
  EXPECT_TRUE(all_gone());
  talking();
  restart(2);
  EXPECT_TRUE(all_gone());
  talking();
  nodes[1].relay.reset();
  nodes[2].relay->disconnected(NodeId(1));
  EXPECT_TRUE(all_gone());
  Client& late = connect("hello");
  EXPECT_TRUE(until([&] { return late.ended; }));
}

TEST_F(RelayTest, TunnelsEndWhenNothingIsHeard) {
  start({.open = patient.open, .look = 5 * ms, .idle_looks = 2, .patience = 20});
  talking();
  lose = [](auto, auto, const auto&) { return true; };
  connect("never accepted");
  EXPECT_TRUE(until([&] { return clients.front().ended && clients.back().ended; }));
  EXPECT_TRUE(all_gone());
}

TEST_F(RelayTest, SilentClientsAreKeptAndCostNoFramesOfTheirOwn) {
  start();
  http::Hub* near = nullptr;
  nodes[1].listener->speak(
      [&, speak = nodes[1].relay->speaker(keyspace, [&] { return holders; })](auto& connection) {
        near = &connection.hub();
        return speak(connection);
      });
  for (int i = 0; i < 20; ++i) talking();
  near->limits.idle_timeout = near->limits.head_timeout = ms;
  int frames = 0;
  lose = [&](auto, auto, const Bytes& frame) {
    EXPECT_TRUE(codec::decode<Frame>(frame).value().messages.empty());
    ++frames;
    return false;
  };
  ASSERT_TRUE(until([&] { return frames >= 200; }));
  lose = nullptr;
  clients.front().send("!");
  EXPECT_TRUE(until([&] { return clients.front().got == "hello!"; }));
}

TEST_F(RelayTest, ShutdownAtTheNearEndReachesTheFarEnd) {
  start();
  Client& client = talking();
  nodes[1].listener->shutdown([] {});
  ASSERT_TRUE(until([&] { return client.ended; }));
  EXPECT_EQ(client.got, "hellogo away");
}

TEST_F(RelayTest, SlowClientsHoldNobodyElse) {
  start();
  nodes[2].served.last_words = std::string(8'000'000, 'x');
  const int slow = 2 * trunk_window / tunnel_window;
  for (int i = 0; i < slow; ++i)
    connect("?", false).socket.set_option(asio::socket_base::receive_buffer_size(4096));
  int probes = 0;  // in a row: nothing moves any more
  lose = [&](auto, auto, const Bytes& frame) {
    probes = holds<Data>(frame) ? 0 : probes + 1;
    return false;
  };
  ASSERT_TRUE(until([&] { return nodes[2].served.begun == slow && probes > 20; }));
  lose = nullptr;
  EXPECT_EQ(nodes[2].served.open, slow);
  EXPECT_LE(nodes[1].handler.backlog->bytes, slow * tunnel_window);
  nodes[2].served.last_words.clear();
  const std::string text = numbers(2'000'000);
  Client& quick = connect(text);
  EXPECT_TRUE(until([&] { return quick.got.size() == text.size(); }));
}

TEST_F(RelayTest, ALinkThatStandsStillHoldsOneWindow) {
  start();
  for (int i = 0; i < 30; ++i) talking();
  std::vector<Bytes> queue;
  std::size_t bytes = 0;
  int probes = 0;
  lose = [&](std::uint64_t from, auto, const Bytes& frame) {
    if (from != 1) return false;
    queue.push_back(frame);
    if (holds<Data>(frame)) bytes += frame.size();
    probes = holds<Data>(frame) ? 0 : probes + 1;
    return true;
  };
  const std::string text = numbers(200'000);
  for (Client& client : clients) client.send(text);
  ASSERT_TRUE(until([&] { return bytes >= trunk_window && probes > 10; }));
  EXPECT_LE(bytes, trunk_window + (100U << 10U));
  lose = nullptr;
  for (const Bytes& frame : queue) deliver(1, 2, frame);
  for (Client& client : clients) EXPECT_TRUE(until([&] { return client.got.size() == 5 + text.size(); }));
}

TEST_F(RelayTest, UnderLossAndDisorderAClientGetsAPrefixAndThenTheEnd) {
  start();
  std::mt19937 random(1);
  lose = [&](std::uint64_t from, std::uint64_t to, const Bytes& frame) {
    const auto dice = random() % 150;
    if (dice == 1 || dice == 2) {  // overtaken, or twice
      asio::post(io, [=, this] { asio::post(io, [=, this] { deliver(from, to, frame); }); });
    }
    return dice <= 1;
  };
  const std::string text = numbers(400'000);
  int whole = 0;
  int cut = 0;
  for (int round = 0; round < 40 || whole == 0 || cut == 0; ++round) {
    ASSERT_LT(round, 1000);
    nodes[2].served.heard.clear();
    Client& client = connect(text);
    ASSERT_TRUE(until([&] { return client.ended || client.got.size() >= text.size(); }));
    ++(client.ended ? cut : whole);
    ASSERT_TRUE(text.starts_with(client.got));
    client.socket.close();
    ASSERT_TRUE(all_gone());
    ASSERT_TRUE(text.starts_with(nodes[2].served.heard));
  }
}

// Frames that fit their trunk's counts get past the first check, so these do, with any messages in them.
TEST_F(RelayTest, AnyFramesAreSurvived) {
  start();
  std::mt19937_64 random(2);
  const auto any_message = [&]() -> Message {
    const std::uint64_t tunnel = random() % 4;
    switch (random() % 8) {
      case 0: return {tunnel, Accepted{}};
      case 1: return {tunnel, Data{Bytes::copy(std::string(random() % 2 == 0 ? random() % 9 : 70'000, 'd'))}};
      case 2: return {tunnel, Credit{random() >> (random() % 64)}};
      case 3: return {tunnel, End{}};
      case 4: return {tunnel, Leave{}};
      case 5: return {tunnel, Close{}};
      default: return {tunnel, Open{.keyspace = keyspace + random() % 2}};
    }
  };
  std::uint64_t fresh = 0;
  Frame opening;
  lose = [&](std::uint64_t from, auto, const Bytes& frame) {
    if (from == 1 && holds<Open>(frame)) opening = codec::decode<Frame>(frame).value();
    return true;
  };
  for (int round = 0; round < 1500; ++round) {
    const bool to_near = round % 10 == 0;
    Frame frame{.trunk = {99, ++fresh}, .from_near = !to_near};
    if (to_near) {
      opening = {};
      connect("hello");
      ASSERT_TRUE(until([&] { return !opening.messages.empty(); }));
      frame.trunk = opening.trunk;
    }
    for (int i = 0; i < 4; ++i) {
      frame.messages = {any_message(), any_message()};
      if (i == 0)
        frame.messages[0] = to_near ? Message{1, Accepted{}} : Message{1, Open{.keyspace = keyspace}};
      if (i == 0 && random() % 2 == 0) frame.messages[1] = {1, Data{Bytes::literal("begin")}};
      std::string bytes = codec::encode(frame).str();
      frame.sent += bytes.size();
      if (random() % 6 == 0)
        bytes[random() % std::min<std::size_t>(bytes.size(), 40)] = static_cast<char>(random());
      if (random() % 20 == 0) bytes.resize(random() % bytes.size());
      deliver(to_near ? 2 : 1, to_near ? 1 : 2, Bytes::copy(bytes));
      if (random() % 2 == 0) io.poll_one();
    }
    if (to_near) nodes[1].relay->disconnected(NodeId(2));
    if (to_near) nodes[1].relay->disconnected(NodeId(2));  // it has asked again
  }
  lose = nullptr;
  EXPECT_GT(nodes[2].served.begun, 100);
  EXPECT_TRUE(all_gone());
  talking();
}

}  // namespace
}  // namespace quorate::relay
