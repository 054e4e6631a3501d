// One POST, or one WebSocket with its subscriptions.
#pragma once

#include <map>

#include "ethereum/api/batch.h"
#include "ethereum/api/port.h"

namespace quorate::api::ethereum {

class Conversation final : public Asker, public std::enable_shared_from_this<Conversation> {
 public:
  static void begin(Port& port, http::Exchange& exchange);
  Conversation(Port& port, http::Exchange& exchange);

  void tell_news();  // soon
  void hang_up();

  [[nodiscard]] std::string why_no_operator() const override { return port_.why_no_operator(*exchange_); }
  [[nodiscard]] std::shared_ptr<http::Backlog> backlog() const override { return port_.backlog; }
  [[nodiscard]] std::string subscribe(const Given& params) override;
  bool unsubscribe(std::string_view id) override;
  void answer(std::string text, const std::vector<std::string>& subscriptions) override;

 private:
  class Ear;
  struct Subscription {
    std::shared_ptr<Filter> filter;
    bool known = false;  // the client has its id
  };

  void hear(std::string_view chunk);
  void take_message();
  [[nodiscard]] std::string give_up_message();
  void overdue();
  void listen_if_able();
  Stepwise<bool> notify();

  Port& port_;
  http::Exchange* exchange_;  // null once it is closed
  const bool socket_;
  std::string message_;       // it counts in the port's backlog
  std::string_view refusal_;  // of that message, whose rest is dropped
  std::size_t unanswered_ = 0;
  bool deaf_ = false;
  std::map<std::string, Subscription, std::less<>> subscriptions_;
  std::optional<models::Steps<bool>> notifying_;
};

}  // namespace quorate::api::ethereum
