// Three relays on one reactor, real listeners on loopback, and links that a test can break. Node 1 is the
// near end. Waits are bounded only to fail instead of hanging.
#pragma once

#include <array>
#include <list>
#include <map>

#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <gmock/gmock.h>

#include "core/codec.h"
#include "http/testing/echo.h"
#include "relay/frame.h"
#include "relay/relay.h"

namespace quorate::relay {

// What the far end's sessions saw, and how they act.
struct Served {
  std::string heard;
  std::string remote, subject, certificate_name;
  bool secure = false;
  int open = 0;
  int begun = 0;
  bool deaf = false;       // stops reading after the first bytes
  std::string last_words;  // instead of an echo; then it is over
  http::Connection* latest = nullptr;
};

// Echoes, and reads no faster than it writes.
class Parrot final : public http::Session {
 public:
  Parrot(Served& served, http::Connection& connection) : served_(served), connection_(connection) {
    const auto& transport = connection.transport();
    served.remote = transport.remote();
    served.secure = transport.secure();
    served.subject = transport.subject();
    served.certificate_name = transport.certificate_name();
    served.latest = &connection;
    ++served.open;
    ++served.begun;
  }
  ~Parrot() override { --served_.open; }
  bool received(std::string_view data) override {
    served_.heard += data;
    ending_ = !served_.last_words.empty();
    output_ += ending_ ? served_.last_words : data;
    connection_.transport().pause_reading();
    return true;
  }
  bool produce(std::string& out, std::size_t /*about*/) override {
    out += std::exchange(output_, {});
    if (!served_.deaf) connection_.transport().resume_reading();
    return true;
  }
  [[nodiscard]] bool over() const override { return ending_ && output_.empty(); }
  [[nodiscard]] bool idle() const override { return false; }
  [[nodiscard]] bool reading_head() const override { return false; }
  void tick(http::Clock::time_point /*now*/) override {}
  void begin_shutdown() override {
    output_ += "go away";
    ending_ = true;
  }

 private:
  Served& served_;
  http::Connection& connection_;
  std::string output_;
  bool ending_ = false;
};

struct Client {
  Client(boost::asio::io_context& io, std::uint16_t port) : socket(io) {
    socket.connect({boost::asio::ip::address_v4::loopback(), port});
  }
  void send(std::string text) {
    auto kept = std::make_shared<std::string>(std::move(text));
    boost::asio::async_write(socket, boost::asio::buffer(*kept), [kept](const auto&, std::size_t) {});
  }
  void read() {
    socket.async_read_some(boost::asio::buffer(buffer), [this](const auto& error, std::size_t size) {
      got.append(buffer.data(), size);
      ended = static_cast<bool>(error);
      if (!ended) read();
    });
  }
  http::Tcp::socket socket;
  std::array<char, 1U << 16U> buffer{};
  std::string got;
  bool ended = false;
};

struct RelayTest : testing::Test {
  static constexpr std::uint64_t keyspace = 7;
  static constexpr auto ms = std::chrono::milliseconds(1);
  // Looks come fast, and nothing is given up for being slow.
  static constexpr Timing patient{
      .open = 3'600'000 * ms, .look = 5 * ms, .idle_looks = 2, .patience = 1'000'000};

  struct Node {
    http::testing::Echo handler;
    Served served;
    std::unique_ptr<Relay> relay;
    std::unique_ptr<http::Listener> listener;
  };

  void start(const Timing& timing = patient, tls::Context* tls = nullptr) {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      Node& node = nodes[id];
      node.listener = std::make_unique<http::Listener>(id == 1 ? io : *far_io, node.handler,
                                                       http::Limits{.tick = 2 * ms}, id == 1 ? tls : nullptr);
      node.listener->speak([&node](http::Connection& c) { return std::make_unique<Parrot>(node.served, c); });
      restart(id, timing);
    }
    nodes[1].listener->speak(nodes[1].relay->speaker(keyspace, [this] { return holders; }));
    ASSERT_TRUE(nodes[1].listener->listen("127.0.0.1", 0));
  }
  void restart(std::uint64_t id, const Timing& timing = patient) {
    const auto send = [this, id](NodeId to, const Bytes& frame) {
      if (lose && lose(id, to.value, frame)) return;
      boost::asio::post(io, [this, id, to, frame] { deliver(id, to.value, frame); });
    };
    nodes[id].relay = std::make_unique<Relay>(io, send, ++incarnations, timing);
    if (id != 1) nodes[id].relay->offer(keyspace, nodes[id].listener.get());
  }
  void deliver(std::uint64_t from, std::uint64_t to, const Bytes& frame) {
    if (nodes[to].relay) nodes[to].relay->receive(NodeId(from), frame);
  }

  Client& connect(std::string first, bool reading = true) {
    Client& client = clients.emplace_back(io, nodes[1].listener->port());
    client.send(std::move(first));
    if (reading) client.read();
    return client;
  }
  Client& talking() {
    Client& client = connect("hello");
    EXPECT_TRUE(until([&] { return client.got == "hello"; }));
    return client;
  }

  [[nodiscard]] bool until(const std::function<bool()>& met) {
    const auto limit = http::Clock::now() + std::chrono::seconds(30);
    while (!met()) {
      io.restart();
      beside.restart();
      if (beside.poll() == 0) io.run_one_for(ms);
      if (http::Clock::now() > limit) return false;
    }
    return true;
  }
  [[nodiscard]] bool all_gone() {
    return until([&] {
      return std::ranges::all_of(nodes, [](const auto& each) {
        const Node& node = each.second;
        return node.listener->statistics().connections == 0 &&
               (!node.relay || node.relay->statistics().trunks == 0);
      });
    });
  }
  template <class Body>
  static bool holds(const Bytes& frame) {
    return std::ranges::any_of(codec::decode<Frame>(frame).value().messages, [](const Message& message) {
      return std::holds_alternative<Body>(message.body);
    });
  }
  template <class Body>
  void lose_one(std::uint64_t sender) {
    lose = [sender, done = false](std::uint64_t from, std::uint64_t, const Bytes& frame) mutable {
      return from == sender && holds<Body>(frame) && !std::exchange(done, true);
    };
  }
  // No part of it is like another.
  static std::string numbers(std::size_t size, std::size_t first = 0) {
    std::string text;
    while (text.size() < size) text += std::to_string(first++) + " ...................................... ";
    text.resize(size);
    return text;
  }

  boost::asio::io_context io{1};
  boost::asio::io_context beside{1};
  boost::asio::io_context* far_io = &io;  // of the listeners at far ends
  std::function<bool(std::uint64_t from, std::uint64_t to, const Bytes& frame)> lose;
  std::vector<NodeId> holders{NodeId(2)};
  std::uint64_t incarnations = 0;
  std::map<std::uint64_t, Node> nodes;
  std::list<Client> clients;
};

}  // namespace quorate::relay
