// A session with a server that speaks ZooKeeper's protocol, for the command line: one request at a time, each
// call returns when it is answered.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/endpoint.h"
#include "client/loop.h"
#include "zookeeper/model/protocol.h"

namespace quorate::net {
class Stream;
}

namespace quorate::client {

namespace znode = models::znode;

class ZookeeperSession {
 public:
  struct Answer {
    znode::Error error{};
    std::string body;
  };
  struct Event {
    znode::EventType type{};
    std::string path;
  };

  explicit ZookeeperSession(std::chrono::nanoseconds limit);  // of each call
  ~ZookeeperSession();
  ZookeeperSession(const ZookeeperSession&) = delete;
  ZookeeperSession& operator=(const ZookeeperSession&) = delete;

  // A session at the first of them that gives one; a later call resumes it. The error says what became of
  // each.
  [[nodiscard]] std::expected<void, std::string> open(const std::vector<Endpoint>& endpoints);
  [[nodiscard]] std::expected<Answer, std::string> call(znode::OpCode type, std::string_view record);
  // Whether there was one before `stop`, which is asked often; the session is kept alive meanwhile.
  [[nodiscard]] std::expected<bool, std::string> next_event(Event& event, const std::function<bool()>& stop);
  void close();  // ephemeral nodes go at once

  [[nodiscard]] bool expired() const { return expired_; }
  [[nodiscard]] std::chrono::milliseconds timeout() const { return timeout_; }
  [[nodiscard]] Loop& loop() { return loop_; }

 private:
  std::expected<void, std::string> dial(const Endpoint& endpoint);
  std::expected<void, std::string> greet();
  std::expected<void, std::string> send(std::string_view frame);
  // The next frame, or none when `stop`, or the time is over.
  std::expected<std::string, std::string> receive(const std::function<bool()>& stop, Time deadline);
  void read_on();
  [[nodiscard]] bool has_frame() const;

  std::chrono::nanoseconds limit_;
  Loop loop_;
  std::shared_ptr<net::Stream> stream_;
  std::vector<char> buffer_;
  std::string input_;
  std::string lost_;  // why the connection ended
  bool reading_ = false;
  std::int64_t session_ = 0;
  std::string password_ = std::string(16, '\0');
  bool expired_ = false;
  Time last_sent_;
  std::int32_t xid_ = 0;
  std::deque<Event> events_;
  std::chrono::milliseconds timeout_{};  // of the session
};

// What a server answers to a four-letter word.
[[nodiscard]] std::expected<std::string, std::string> ask_word(const Endpoint& endpoint,
                                                               std::string_view word,
                                                               std::chrono::nanoseconds limit);

}  // namespace quorate::client
