// What the exchanges of HTTP/1.1 and WebSocket have in common: a connection carries one at a time, and their
// output waits in one queue.
#pragma once

#include <memory>
#include <string>

#include "http/connection.h"
#include "http/exchange.h"
#include "http/output_queue.h"

namespace quorate::http {

class SerialExchange : public Exchange {
 public:
  void set_deadline(Clock::time_point at) final { deadline_ = at; }
  void struck(const Limit& limit) final {
    if (!over()) connection_->struck(limit);
  }
  // Only a WebSocket has something left to read: a request of HTTP/1.1 is whole before it is handled.
  void pause_reading() final {
    if (over() || version() != Version::websocket) return;
    paused_ = true;
    connection_->transport().pause_reading();
  }
  void resume_reading() final {
    if (std::exchange(paused_, false)) connection_->transport().resume_reading();
  }

  void check_deadline(Clock::time_point now) {
    if (deadline_ > now) return;
    clear_deadline();
    if (const ReceiverPtr receiver = receiver_) receiver->deadline();
  }
  // Little is queued again.
  void tell_writable() {
    if (!std::exchange(was_full_, false)) return;
    if (const ReceiverPtr receiver = receiver_) receiver->writable();
  }
  [[nodiscard]] bool much_queued() const { return queued_ > high_water_ / 2; }

  // The end of an exchange, which is gone then.
  template <class Kind>
  static void end(std::unique_ptr<Kind>& exchange) {
    if (!exchange) return;
    const auto ended = std::move(exchange);
    if (!ended->connection_->closed()) ended->resume_reading();  // for the client's last words
    ended->paused_ = false;
    ended->connection_ = nullptr;  // calls of the receiver go nowhere from here on
    ended->unqueued(ended->queued_);
    if (const ReceiverPtr receiver = std::move(ended->receiver_)) receiver->closed();
  }

 protected:
  SerialExchange(Hub& hub, Connection& connection) : connection_(&connection) {
    high_water_ = hub.limits.stream_high_water;
    backlog_ = hub.handler->backlog.get();
    secure_ = connection.secure();
    relayed_by_ = connection.transport().relayed_by();
  }
  ~SerialExchange() = default;

  [[nodiscard]] bool over() const { return connection_ == nullptr; }
  void flush_soon() { connection_->flush_soon(); }

  OutputQueue output_;

 private:
  Connection* connection_;
  bool paused_ = false;
};

}  // namespace quorate::http
