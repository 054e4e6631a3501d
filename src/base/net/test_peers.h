// Real sockets on loopback; every wait ends with an event, and is bounded only to fail instead of hanging.
#pragma once

#include <map>
#include <set>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <gmock/gmock.h>

#include "core/codec.h"
#include "net/peers.h"

namespace quorate::net {

using boost::asio::ip::tcp;

struct Recorder : PeersHandler {
  void received(NodeId from, KeyspaceId keyspace, Bytes frame) override {
    frames.emplace_back(from.value, keyspace.value, frame.str());
  }
  void connection_changed(NodeId peer, bool connected) override {
    changes.emplace_back(peer.value, connected);
  }
  std::vector<Known> members() const override { return known; }
  bool has_started(NodeId member) const override { return started.contains(member); }
  std::vector<KeyspaceId> removed_from(NodeId peer) const override {
    ++checks;
    const auto found = gone.find(peer);
    return found == gone.end() ? std::vector<KeyspaceId>() : found->second;
  }
  void told_removed(NodeId by, const std::vector<KeyspaceId>& from) override {
    told.emplace_back(by.value, from);
  }
  std::optional<std::string> wrong_key(NodeId /*peer*/, const std::string& key, bool dialled) override {
    keys.emplace(key, dialled);
    return wanted_key.empty() || key == wanted_key ? std::nullopt : std::optional<std::string>("not its key");
  }

  std::string wanted_key;
  std::set<std::pair<std::string, bool>> keys;
  std::vector<std::tuple<std::uint64_t, std::uint64_t, std::string>> frames;
  std::vector<std::pair<std::uint64_t, bool>> changes;
  std::vector<Known> known;
  std::set<NodeId> started;
  std::map<NodeId, std::vector<KeyspaceId>> gone;
  mutable int checks = 0;
  std::vector<std::pair<std::uint64_t, std::vector<KeyspaceId>>> told;
};

struct PeersTest : testing::Test {
  struct Node {
    Node(boost::asio::io_context& context, const PeersConfig& config) : peers(context, config, handler) {
      port = peers.listen({"127.0.0.1", 0}).value();
    }
    Recorder handler;
    Peers peers;
    std::uint16_t port = 0;
  };

  PeersConfig config(std::uint64_t self, std::uint64_t cluster = 7) {
    PeersConfig c;
    c.self = NodeId(self);
    c.cluster = ClusterId(cluster);
    c.instance = ++instances;
    c.first_retry = std::chrono::milliseconds(5);
    c.last_retry = std::chrono::milliseconds(20);
    return c;
  }
  Node& node(std::uint64_t self, std::uint64_t cluster = 7) {
    nodes.push_back(std::make_unique<Node>(context, config(self, cluster)));
    return *nodes.back();
  }
  static std::string url(const Node& node) { return "http://127.0.0.1:" + std::to_string(node.port); }

  template <class Condition>
  [[nodiscard]] bool until(Condition&& condition) {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!condition()) {
      if (context.run_one_until(limit) == 0) return false;
    }
    return true;
  }

  tcp::socket raw(const Node& node) {
    tcp::socket socket(context);
    socket.connect({boost::asio::ip::address_v4::loopback(), node.port});
    return socket;
  }
  // Sends `text` to the node and gives all that it answers until it closes.
  std::string exchange(const Node& node, const std::string& text) {
    auto socket = raw(node);
    boost::asio::write(socket, boost::asio::buffer(text));
    std::string answer;
    bool closed = false;
    boost::asio::async_read(socket, boost::asio::dynamic_buffer(answer), [&](auto, auto) { closed = true; });
    EXPECT_TRUE(until([&] { return closed; }));
    return answer;
  }
  static std::string spoken(const Control& message) {
    const Bytes payload = codec::encode(message);
    std::string out(magic);
    put_header(out, KeyspaceId(), payload.view());
    return out + payload.str();
  }
  template <class T>
  static T said(const std::string& answer) {
    auto control =
        codec::decode<Control>(Bytes::copy(std::string_view(answer).substr(magic.size() + header_bytes)));
    return control && std::holds_alternative<T>(*control) ? std::get<T>(*control) : T{};
  }
  static Refuse refusal_in(const std::string& answer) { return said<Refuse>(answer); }

  boost::asio::io_context context{1};
  std::uint64_t instances = 0;
  std::vector<std::unique_ptr<Node>> nodes;
};

}  // namespace quorate::net
