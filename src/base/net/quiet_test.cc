#include <list>

#include "net/test_peers.h"

namespace quorate::net {
namespace {

// A cable in front of a node's port. Once it is cut, the connections that it has carry nothing, and stay
// open.
class Cable {
 public:
  Cable(boost::asio::io_context& context, std::uint16_t to)
      : door_(context, {boost::asio::ip::address_v4::loopback(), 0}), to_(to) {
    accept();
  }
  [[nodiscard]] std::string url() const {
    return "http://127.0.0.1:" + std::to_string(door_.local_endpoint().port());
  }
  void cut() {
    for (Pair& pair : pairs_) pair.cut = true;
  }
  void refuse() { door_.close(); }
  [[nodiscard]] std::size_t connections() const { return pairs_.size(); }

 private:
  struct Pair {
    std::array<tcp::socket, 2> sockets;
    std::array<std::array<char, 4096>, 2> buffers{};
    bool cut = false;
  };
  void accept() {
    door_.async_accept([this](const auto& error, tcp::socket near) {
      if (error) return;
      tcp::socket far(door_.get_executor());
      far.connect({boost::asio::ip::address_v4::loopback(), to_});
      Pair& pair = pairs_.emplace_back(Pair{{std::move(near), std::move(far)}});
      for (const std::size_t side : {0U, 1U}) {
        pair.sockets[side].set_option(tcp::no_delay(true));
        carry(pair, side);
      }
      accept();
    });
  }
  static void carry(Pair& pair, std::size_t side) {
    pair.sockets[side].async_read_some(
        boost::asio::buffer(pair.buffers[side]), [&pair, side](auto error, std::size_t size) {
          if (pair.cut) return;
          if (!error)
            boost::asio::write(pair.sockets[1 - side], boost::asio::buffer(pair.buffers[side], size), error);
          if (!error) return carry(pair, side);
          pair.sockets[1 - side].close(error);
        });
  }

  tcp::acceptor door_;
  std::uint16_t to_;
  std::list<Pair> pairs_;
};

struct QuietTest : PeersTest {
  static constexpr std::chrono::milliseconds look{5};
  static constexpr int looks_until_dead = 20;

  Node& hasty(std::uint64_t self) {
    auto made = config(self);
    made.ping_interval = look;
    made.dead_after = looks_until_dead * look;
    made.last_quiet_retry = made.last_retry;
    return *nodes.emplace_back(std::make_unique<Node>(context, made));
  }
  void SetUp() override {
    a = &hasty(1);
    b = &hasty(2);
    to_a.emplace(context, a->port);
    to_b.emplace(context, b->port);
    a->peers.set_quiet({NodeId(2)});
    b->peers.set_quiet({NodeId(1)});
    a->peers.set_peers({{NodeId(2), {to_b->url()}}});
    b->peers.set_peers({{NodeId(1), {to_a->url()}}});
    ASSERT_TRUE(until([&] { return !a->handler.changes.empty() && !b->handler.changes.empty(); }));
    rest();
    dialled = dials();
  }
  // Counted in turns of a timer, so that the nodes have looked about as often on a slow machine too.
  void pass(int looks, const std::function<void()>& each = nullptr) {
    for (int i = 0; i < looks; ++i) {
      bool fired = false;
      boost::asio::steady_timer timer(context, look);
      timer.async_wait([&](auto) { fired = true; });
      ASSERT_TRUE(until([&] { return fired; }));
      if (each) each();
    }
  }
  void rest() {
    for (int tries = 0; tries < 100; ++tries) {
      const auto before = bytes();
      pass(10);
      if (bytes() == before) return;
    }
    FAIL() << "the link does not come to rest";
  }
  [[nodiscard]] std::uint64_t bytes() const {
    return a->peers.status().at(0).traffic.sent_bytes + b->peers.status().at(0).traffic.sent_bytes;
  }
  [[nodiscard]] std::size_t dials() const { return to_a->connections() + to_b->connections(); }
  static void send(Node& from, std::uint64_t to) {
    from.peers.send(NodeId(to), KeyspaceId(5), Bytes::copy("x"));
    from.peers.flush();
  }

  Node* a = nullptr;
  Node* b = nullptr;
  std::optional<Cable> to_a, to_b;
  std::size_t dialled = 0;
};

TEST_F(QuietTest, AnIdleLinkCarriesNothingAndStays) {
  send(*a, 2);
  ASSERT_TRUE(until([&] { return !b->handler.frames.empty(); }));
  rest();
  const auto before = std::tuple(bytes(), a->handler.checks, b->handler.checks);
  pass(3 * looks_until_dead);
  EXPECT_EQ(std::tuple(bytes(), a->handler.checks, b->handler.checks), before);
  EXPECT_EQ(dials(), dialled);
}

TEST_F(QuietTest, AHalfOpenConnectionIsFoundWhileTheOtherCarriesFrames) {
  to_b->cut();
  for (int i = 0; i < 100 * looks_until_dead && b->handler.frames.empty(); ++i) {
    send(*a, 2);
    pass(1, [&] { send(*b, 1); });
  }
  EXPECT_FALSE(b->handler.frames.empty());
}

TEST_F(QuietTest, OneFrameFindsBothConnectionsDead) {
  to_a->cut();
  to_b->cut();
  b->peers.stop();
  pass(2 * looks_until_dead);
  EXPECT_TRUE(a->handler.changes.back().second);
  to_b->refuse();
  send(*a, 2);
  EXPECT_TRUE(until([&] { return !a->handler.changes.back().second; }));
}

TEST_F(QuietTest, TheEndsMaySwitchAtDifferentTimes) {
  pass(2 * looks_until_dead);
  b->peers.set_quiet({});  // as a release that knows no quiet links
  const auto before = bytes();
  pass(4 * looks_until_dead);
  EXPECT_GT(bytes(), before);
  b->peers.set_quiet({NodeId(1)});
  rest();
  EXPECT_EQ(dials(), dialled);
}

TEST_F(QuietTest, ARemovedMemberThatSpeaksIsTold) {
  a->handler.gone[NodeId(2)] = {KeyspaceId(5)};
  send(*b, 1);
  EXPECT_TRUE(until([&] { return !b->handler.told.empty(); }));
}

TEST_F(QuietTest, ASecondProcessGetsInOnlyOnceTheFirstIsGone) {
  auto slow = config(3);
  slow.ping_interval = std::chrono::hours(1);
  slow.dead_after = std::chrono::hours(5);
  Node& first = *nodes.emplace_back(std::make_unique<Node>(context, slow));
  Cable cable(context, a->port);
  a->peers.set_quiet({NodeId(2), NodeId(3)});
  first.peers.set_peers({{NodeId(1), {cable.url()}}});
  ASSERT_TRUE(until([&] { return !first.handler.changes.empty(); }));
  pass(10);
  const auto hello =
      spoken(Hello{.cluster = ClusterId(7), .from = NodeId(3), .to = NodeId(1), .instance = 99});
  EXPECT_THAT(refusal_in(exchange(*a, hello)).words, testing::HasSubstr("an earlier process"));
  cable.cut();
  Node& second = hasty(3);
  second.peers.set_peers({{NodeId(1), {url(*a)}}});
  EXPECT_TRUE(until([&] { return !second.handler.changes.empty(); }));
}

TEST_F(PeersTest, AllQuietPeersMayDialAtOnce) {
  auto few = config(1);
  few.max_strangers = 1;
  few.handshake_timeout = std::chrono::hours(1);
  Node& a = *nodes.emplace_back(std::make_unique<Node>(context, few));
  a.peers.set_quiet({NodeId(2), NodeId(3)});
  const std::array waiting{raw(a), raw(a)};
  const auto hello = spoken(Hello{.cluster = ClusterId(8), .from = NodeId(3), .to = NodeId(1)});
  EXPECT_EQ(refusal_in(exchange(a, hello)).reason, Refusal::cluster);
}

TEST(FrameReaderAtRest, LetsGoOfALargeBuffer) {
  FrameReader reader(1U << 20U);
  const std::string payload(500'000, 'x');
  std::string wire(magic);
  for (const std::string& each : {payload, std::string(3000, 'y'), std::string("z")}) {
    put_header(wire, KeyspaceId(1), each);
    wire += each;
  }
  std::size_t got = 0;
  for (std::string_view rest = wire; !rest.empty();) {
    const auto space = reader.prepare();
    const std::size_t size = rest.copy(space.data, space.size);
    rest.remove_prefix(size);
    reader.commit(size);
    while (const auto frame = reader.next().value()) got += frame->payload.size();
    if (!rest.empty() && got == 0) reader.shrink();  // keeps a frame that has begun
  }
  EXPECT_EQ(got, 503'001U);
  EXPECT_GT(reader.prepare().size, 4096U);
  reader.shrink();
  EXPECT_LE(reader.prepare().size, 4096U);
}

}  // namespace
}  // namespace quorate::net
