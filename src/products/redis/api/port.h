// Redis's port: what the connections to one keyspace share. README.md has the overview.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/rng.h"
#include "http/connection.h"
#include "http/refusal.h"
#include "redis/api/audience.h"
#include "redis/api/backend.h"

namespace quorate::api::redis {

class Conversation;

inline constexpr std::string_view redis_version = "7.0.0";  // whose commands and replies these are

struct Settings {
  std::string password;  // empty: there is none
  std::uint32_t max_request_bytes = 3U << 19U;
  std::uint64_t quota = 0;
  std::uint16_t port = 0;  // for INFO
  bool merges = false;     // under gossip: what needs a log is refused
};

// As a handler it only holds the listeners' counts of bytes. No request reaches it.
class Port final : public http::Handler, public http::ExplainsRefusal {
 public:
  Port(Backend& its_backend, Settings its_settings);

  [[nodiscard]] http::Speaker speaker();  // the port must outlive the connections
  void handle(http::Exchange& exchange) override { exchange.abort(); }
  [[nodiscard]] std::string_view too_many_clients() const override {
    return "-ERR max number of clients reached\r\n";
  }

  // For conversations.
  [[nodiscard]] bool is_password(std::string_view given) const;
  [[nodiscard]] models::redis::Batch new_batch();
  [[nodiscard]] std::uint64_t random() { return rng_.next(); }

  struct Counts {
    std::uint64_t connections = 0;  // ever
    std::uint64_t commands = 0;
    std::uint64_t batches = 0;
    std::uint64_t failed_batches = 0;
    std::uint64_t wrong_passwords = 0;
  };

  Backend& backend;
  Settings settings;
  const http::Clock::time_point begun = http::Clock::now();
  Counts counts;
  const std::shared_ptr<Audience> audience = std::make_shared<Audience>();
  std::map<std::uint64_t, Conversation*> conversations;  // by id
  std::size_t backups = 0;                               // that are being read
  // Whether this node has had no leader for some seconds. PING then fails, so that balancers leave the node.
  std::function<bool()> cut_off = [] { return false; };

 private:
  Rng rng_;
};

[[nodiscard]] std::int64_t unix_microseconds();
// The error for a client. Its code tells whether the command may have taken effect.
[[nodiscard]] std::string_view error_for(replica::Failure failure);

}  // namespace quorate::api::redis
