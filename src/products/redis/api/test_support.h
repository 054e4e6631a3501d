// A port without sockets, over a model in memory, for tests and the fuzzer.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "redis/api/port.h"
#include "redis/model/test_support.h"

namespace quorate::api::redis {

// Answers when it is told to.
class TestBackend final : public Backend {
 public:
  void write(models::redis::Batch batch, Answered done) override {
    asked.push_back({std::move(batch), true, std::move(done)});
  }
  void read(models::redis::Batch batch, Answered done) override {
    asked.push_back({std::move(batch), false, std::move(done)});
  }
  [[nodiscard]] const models::redis::State& state() const override { return redis.model.state(); }
  [[nodiscard]] Standing standing() const override { return {}; }
  [[nodiscard]] std::expected<void, std::string> all_have_added_commands() const override { return upgraded; }
  [[nodiscard]] std::string event_classes() const override { return redis.model.extension().event_classes; }
  void listen(const std::shared_ptr<models::redis::SignalListener>& listener) override {
    redis.model.listen(listener);
  }
  void change(const Change&, Changed done) override { done(std::unexpected("it has no members")); }
  backup::StreamPtr backup_file(backup::Label label) override {
    return backup::sealed(std::move(label),
                          backup::rows_of(redis.engine->snapshot(), redis.model.inspection()));
  }
  backup::Label backup_label() const override { return {.model = "redis"}; }

  void answer(std::optional<replica::Failure> failure = {}) {
    Asked first = std::move(asked.front());
    asked.pop_front();
    if (failure) return first.done(std::unexpected(*failure));
    first.done(first.writes ? models::redis::decode_result(redis.apply(encode(first.batch)))
                            : redis.model.read(first.batch, models::Pace::unlimited));
  }

  struct Asked {
    models::redis::Batch batch;
    bool writes = false;
    Answered done;
  };
  std::deque<Asked> asked;
  std::expected<void, std::string> upgraded;
  models::redis::TestModel redis;
};

class TestClient {
 public:
  explicit TestClient(Settings settings = {}, const http::Limits& limits = {})
      : port(backend, std::move(settings)), hub_(io_, port, limits) {
    hub_.speaker = port.speaker();
    connection = connect();
  }

  // Another client of the same port. What it is told goes to `got` too.
  std::shared_ptr<http::Connection> connect() {
    return std::make_shared<http::Connection>(
        hub_, [this](http::Transport::Observer&) { return std::make_unique<Wire>(*this); });
  }
  void send(std::string_view bytes) {
    connection->received(bytes);
    turn();
  }
  void turn() {
    io_.restart();
    io_.poll();
  }
  // Answers all that is asked, and gives what the client got since the last time.
  std::string finish() {
    for (turn(); !backend.asked.empty(); turn()) backend.answer();
    return std::exchange(got, {});
  }
  std::string say(std::string_view bytes) {
    send(bytes);
    return finish();
  }

  TestBackend backend;
  Port port;
  std::string got;
  bool paused = false;
  bool reads = true;

 private:
  class Wire final : public http::Transport {
   public:
    explicit Wire(TestClient& client) : client_(client) {}
    void start() override {}
    bool write(std::string_view data) override {
      client_.got += data;
      return true;
    }
    [[nodiscard]] bool blocked() const override { return !client_.reads; }
    [[nodiscard]] std::size_t unsent() const override { return 0; }
    void pause_reading() override { client_.paused = true; }
    void resume_reading() override { client_.paused = false; }
    void close() override {}

   private:
    TestClient& client_;
  };

  boost::asio::io_context io_;
  http::Hub hub_;

 public:
  std::shared_ptr<http::Connection> connection;  // it ends before the hub
};

}  // namespace quorate::api::redis
