// The port of a ledger: JSON-RPC by POST or WebSocket, and snapshots for its operator.
#pragma once

#include <memory>
#include <set>

#include "ethereum/api/filters.h"
#include "ethereum/api/turns.h"
#include "http/access.h"

namespace quorate::api::ethereum {

inline constexpr std::size_t most_message_bytes = 4U << 20U;

class Conversation;

class Port final : public http::Handler {
 public:
  struct Settings {
    std::string keyspace;
    std::string admin_token;     // empty: nobody is an operator ...
    bool open = false;           // ... or everybody
    std::string client_token{};  // empty: anybody is a client
  };

  // `pages` answers every other GET.
  Port(boost::asio::io_context& io, Backend& backend, Settings settings, http::Access::Rules rules,
       http::Handler& pages);

  void handle(http::Exchange& exchange) override;
  bool speaks_websocket(const http::Exchange& exchange) override;
  void tell_news();  // the head has moved, or the pool has taken a transaction
  void stop();

  [[nodiscard]] std::uint64_t messages() const { return messages_; }

 private:
  friend class Conversation;
  [[nodiscard]] bool is_client(const http::Exchange& exchange) const;
  [[nodiscard]] std::string why_no_operator(const http::Exchange& exchange) const;

  Settings settings_;
  http::Access access_;
  http::Handler& pages_;
  Filters filters_;
  Turns turns_;
  Ledger ledger_;
  std::set<Conversation*> sockets_;
  std::uint64_t messages_ = 0;
  std::shared_ptr<bool> backups_ = std::make_shared<bool>();  // each that is under way holds it
};

void answer_in_text(http::Exchange& exchange, int status, std::string text);

}  // namespace quorate::api::ethereum
