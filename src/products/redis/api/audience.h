// The clients of this node that wait for something to happen in the keyspace: subscribers of channels, and
// clients in a blocking command. It hands them what the model signals.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "redis/model/signals.h"

namespace quorate::api::redis {

class Conversation;

enum class Subscription : std::uint8_t { channel, pattern, shard };

class Audience final : public models::redis::SignalListener {
 public:
  using Clients = std::map<std::uint64_t, Conversation*>;  // in the order in which they are served
  using Topics = std::map<std::string, Clients, std::less<>>;

  [[nodiscard]] Topics& topics(Subscription kind) { return topics_.at(static_cast<std::size_t>(kind)); }
  [[nodiscard]] std::uint64_t receivers(std::string_view channel, bool sharded);

  // `key` begins with the number of its database. Tickets rise with time.
  [[nodiscard]] std::uint64_t next_ticket() { return ++last_ticket_; }
  void wake(std::string_view key, std::uint64_t clients);
  Topics blocked;

  static void remove(Topics& from, const std::string& name, std::uint64_t number);

  [[nodiscard]] bool has_subscribers() const override;
  [[nodiscard]] bool has_blocked_clients() const override { return !blocked.empty(); }
  void hear(models::redis::Signals signals) override;

 private:
  void deliver(const models::redis::Published& message);

  std::array<Topics, 3> topics_;
  std::uint64_t last_ticket_ = 0;
};

}  // namespace quorate::api::redis
