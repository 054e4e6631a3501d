// A connection to a keyspace with Redis's model, for the verbs: one command at a time, answered by a string.
#pragma once

#include <chrono>
#include <expected>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "client/endpoint.h"
#include "client/loop.h"

namespace quorate::net {
class Stream;
}

namespace quorate::cli {

class RedisSession {
 public:
  explicit RedisSession(std::chrono::nanoseconds limit);  // of each call
  ~RedisSession();
  RedisSession(const RedisSession&) = delete;
  RedisSession& operator=(const RedisSession&) = delete;

  [[nodiscard]] std::expected<void, std::string> open(const client::Endpoint& endpoint);
  // A status or a bulk string; nothing for null. After an error the session is of no more use.
  [[nodiscard]] std::expected<std::optional<std::string>, std::string> call(
      std::initializer_list<std::string_view> words);

 private:
  [[nodiscard]] std::expected<void, std::string> transfer(std::string_view to_send);

  std::chrono::nanoseconds limit_;
  client::Loop loop_;
  std::unique_ptr<net::Stream> stream_;
  std::string input_;
};

}  // namespace quorate::cli
