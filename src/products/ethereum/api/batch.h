// One message of JSON-RPC 2.0: a request or a batch of them. They are begun in their order, each when the one
// before has done its work. Those that wait for the log do so side by side.
#pragma once

#include <memory>

#include <boost/json/value.hpp>

#include "ethereum/api/methods.h"
#include "ethereum/api/turns.h"
#include "http/exchange.h"

namespace quorate::api::ethereum {

// The connection that a message came on.
class Asker {
 public:
  virtual ~Asker() = default;
  [[nodiscard]] virtual std::string why_no_operator() const = 0;  // empty: it is one
  // Of its port. Messages and answers count there while they are worked on, too.
  [[nodiscard]] virtual std::shared_ptr<http::Backlog> backlog() const = 0;
  [[nodiscard]] virtual std::string subscribe(const Given& params) = 0;  // gives the id
  virtual bool unsubscribe(std::string_view id) = 0;
  // `text` is empty if all were notifications. The subscriptions may tell their news from now on.
  virtual void answer(std::string text, const std::vector<std::string>& subscriptions) = 0;
};

inline constexpr const char* port_is_full = "this node holds too many requests and answers; try again";

class Batch : public std::enable_shared_from_this<Batch> {
 public:
  // The work ends when the asker is gone. The ledger and the turns must outlive the asker.
  static void begin(Ledger& ledger, Turns& turns, std::weak_ptr<Asker> asker, std::string_view text);
  Batch(Ledger& ledger, Turns& turns, std::weak_ptr<Asker> asker)
      : ledger_(ledger), turns_(turns), asker_(std::move(asker)), backlog_(asker_.lock()->backlog()) {}
  ~Batch() { backlog_->bytes -= held_; }
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

 private:
  void hold(std::size_t bytes);
  void take_turn();
  bool work();
  [[nodiscard]] Plan plan(const boost::json::value& request);
  bool go_on();
  void note(std::size_t index, const Answer& answer);

  Ledger& ledger_;
  Turns& turns_;
  std::weak_ptr<Asker> asker_;
  std::shared_ptr<http::Backlog> backlog_;
  std::size_t held_ = 0;
  boost::json::value message_;
  std::span<const boost::json::value> requests_;
  bool current_ = true;  // false: too few members answered
  std::size_t next_ = 0;
  std::optional<models::Steps<Answer>> steps_;  // of the request in front of the next
  std::uint64_t oldest_named_ = 0;              // by it
  std::vector<std::string> answers_;
  std::size_t answered_ = 0;
  std::size_t bytes_ = 0;
  std::vector<std::string> subscriptions_;
};

[[nodiscard]] std::string response(std::string_view id, const Answer& answer);

}  // namespace quorate::api::ethereum
