// A node that does what a test tells it to: commands and reads wait until the test lets them go on. Its model
// answers reads with their path, and remembers whom it was told of.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/codec.h"
#include "http/listener.h"
#include "http/testing/client.h"
#include "zookeeper/api/port.h"

namespace quorate::api::zookeeper::testing {

class ScriptedModel final : public znode::ZnodeModel {
 public:
  void open(storage::Engine&) override {}
  Bytes apply(const Bytes&, storage::Transaction&) override { return {}; }
  void committed(Index) override {}
  std::optional<Bytes> periodic(const models::ClockReading&) override { return {}; }
  Bytes query(const Bytes&) override { return {}; }
  [[nodiscard]] Bytes digest() const override { return {}; }

  znode::ConnectionId connect(std::int64_t session, znode::Attachment, std::vector<znode::Identity> who,
                              znode::Client& client) override {
    sessions_of[session] = &client;
    identities = std::move(who);
    return static_cast<znode::ConnectionId>(session);
  }
  znode::ConnectionId connect_local(std::int64_t session, std::vector<znode::Identity> who,
                                    znode::Client& client) override {
    return connect(session, 0, std::move(who), client);
  }
  void identify(znode::ConnectionId, std::vector<znode::Identity> who) override {
    identities = std::move(who);
  }
  void disconnect(znode::ConnectionId connection) override {
    sessions_of.erase(static_cast<std::int64_t>(connection));
  }
  Bytes read(znode::ConnectionId, znode::OpCode type, std::string_view body) override {
    const auto request = jute::decode<znode::PathRequest>(body);
    if (!request) return znode::make_answer(last, znode::Error::marshalling_error);
    reads.emplace_back(request->path);
    if (type == znode::OpCode::set_watches) sessions_of.begin()->second->event(changed("/missed"));
    return znode::make_answer(last, znode::Error::ok, jute::encode(*request));
  }
  [[nodiscard]] std::int64_t zxid() const override { return last; }
  [[nodiscard]] znode::Statistics statistics() const override { return {.zxid = last, .nodes = 5}; }
  [[nodiscard]] std::vector<znode::SessionInfo> sessions() const override { return {{7, 4000, 1000}}; }
  [[nodiscard]] std::vector<std::string> ephemerals(std::int64_t) const override { return {"/mine"}; }
  [[nodiscard]] std::vector<znode::Watches> watches() const override { return {{7, {"/a", "/b"}}}; }
  [[nodiscard]] znode::ByNamespace<znode::QuotaSums> quota_sums() const override { return {}; }

  [[nodiscard]] znode::Event changed(std::string_view path) const {
    const znode::WatcherEvent event{.type = znode::EventType::node_data_changed, .path = path};
    return {last, event.type, Bytes::adopt(jute::encode(event))};
  }

  std::int64_t last = 1;  // zxid
  std::map<std::int64_t, znode::Client*> sessions_of;
  std::vector<znode::Identity> identities;
  std::vector<std::string> reads;
};

class ScriptedNode final : public Backend {
 public:
  void propose(Bytes command, replica::Done done, std::uint64_t stream) override {
    if (crowded) return done(std::unexpected(replica::Failure::overloaded));
    auto decoded = codec::decode<znode::Command>(command).value();
    if (std::holds_alternative<znode::Touch>(decoded)) {
      touches.push_back(std::get<znode::Touch>(decoded));
      if (reachable)
        done(znode::make_answer(scripted.last, znode::Error::ok));
      else
        lost.push_back(std::move(done));
      return;
    }
    if (std::holds_alternative<znode::Request>(decoded)) streams.push_back(stream);
    proposed.emplace_back(std::move(decoded), std::move(done));
  }
  void administer(znode::Request request, replica::Done done) override {
    proposed.emplace_back(std::move(request), std::move(done));
  }
  void read(replicated_log::ReadMode, replica::ReadDone done) override {
    barriers.push_back(std::move(done));
  }
  [[nodiscard]] znode::ZnodeModel& model() override { return scripted; }
  [[nodiscard]] Standing standing() const override { return {.role = role, .leader = 3, .voters = 3}; }
  [[nodiscard]] bool read_only() const override { return role == Role::read_only; }

  // The oldest command is carried out.
  void commit(Bytes answer) {
    auto done = std::move(proposed.front().second);
    proposed.pop_front();
    done(std::move(answer));
  }
  void commit() { commit(znode::make_answer(++scripted.last, znode::Error::ok)); }
  [[nodiscard]] const znode::Request& request(std::size_t i) const {
    return std::get<znode::Request>(proposed.at(i).first);
  }

  ScriptedModel scripted;
  Role role = Role::follower;
  bool reachable = true;
  bool crowded = false;
  std::deque<std::pair<znode::Command, replica::Done>> proposed;
  std::vector<std::uint64_t> streams;  // of all requests that were proposed
  std::deque<replica::ReadDone> barriers;
  std::vector<znode::Touch> touches;
  std::vector<replica::Done> lost;
};

// Nothing speaks HTTP here.
class NoPages final : public http::Handler {
 public:
  void handle(http::Exchange& exchange) override { exchange.abort(); }
};

struct Served {
  explicit Served(Settings settings = {}) : port(io, node, std::move(settings)) {
    http::Limits limits;
    limits.tick = milliseconds(5);
    limits.stall_timeout = milliseconds(100);
    listener.emplace(io, pages, limits);
    listener->speak(port.speaker());
    if (!listener->listen("127.0.0.1", 0)) throw std::runtime_error("listen");
  }

  // Turns the server until `met`, or for a minute.
  bool until(const std::function<bool()>& met) {
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (!met() && std::chrono::steady_clock::now() < give_up) {
      io.restart();
      io.run_one_for(milliseconds(1));
    }
    return met();
  }

  boost::asio::io_context io;
  ScriptedNode node;
  NoPages pages;
  Port port;
  std::optional<http::Listener> listener;
};

struct Reply {
  std::int32_t xid = 0;
  std::int64_t zxid = 0;
  znode::Error error{};
  std::string body;
};

class WireClient {
 public:
  explicit WireClient(Served& served) : served_(served), raw_(served.io, served.listener->port()) {}

  static std::string framed(std::string_view body) {
    std::string out;
    jute::Writer(out).text(body);  // length, then the bytes: as a frame is
    return out;
  }
  void say(std::string_view body) { raw_.write(framed(body)); }
  void greet(std::int64_t session = 0, std::int64_t seen = 0, bool knows_read_only = true) {
    std::string greeting = jute::encode(znode::ConnectRequest{.last_zxid_seen = seen,
                                                              .timeout = 10'000,
                                                              .session = session,
                                                              .password = std::string_view("secret", 6)});
    if (knows_read_only) greeting += '\0';
    say(greeting);
  }
  template <class Record>
  static std::string request(std::int32_t xid, znode::OpCode type, const Record& record) {
    return framed(jute::encode(znode::RequestHeader{xid, type}) + jute::encode(record));
  }
  template <class Record>
  void ask(std::int32_t xid, znode::OpCode type, const Record& record) {
    raw_.write(request(xid, type, record));
  }
  // The next frame that came; empty if the connection ended first.
  std::string frame() {
    const auto whole = [&] {
      return raw_.received().size() >= 4 &&
             raw_.received().size() - 4 >= static_cast<std::size_t>(jute::Reader(raw_.received()).int32());
    };
    if (!raw_.until(whole)) return {};
    const auto size = static_cast<std::size_t>(jute::Reader(raw_.received()).int32());
    std::string out = raw_.received().substr(4, size);
    raw_.received().erase(0, 4 + size);
    return out;
  }
  Reply reply() {
    const std::string text = frame();
    jute::Reader in(text);
    znode::ReplyHeader head;
    jute::read(in, head);
    return {head.xid, head.zxid, head.err, std::string(in.left())};
  }
  // Greets, and becomes the session of this number.
  void open(std::int64_t session) {
    greet();
    raw_.until([&] { return !served_.node.proposed.empty(); });
    served_.node.commit(
        znode::make_answer(++served_.node.scripted.last, znode::Error::ok,
                           jute::encode(znode::ConnectResponse{
                               .timeout = 10'000, .session = session, .password = "0123456789abcdef"})));
    (void)frame();
  }
  http::testing::RawClient& raw() { return raw_; }

 private:
  Served& served_;
  http::testing::RawClient raw_;
};

}  // namespace quorate::api::zookeeper::testing
