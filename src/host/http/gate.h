// Keeps HTTP requests away from the handlers of a port until the keyspace behind it may answer. A request
// waits for a few seconds, so that clients do not notice a short delay. After that it is refused with a
// reason, as UNAVAILABLE over gRPC and as 503 otherwise. Once the gate has opened, it stays open.
#pragma once

#include <functional>
#include <list>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "http/exchange.h"

namespace quorate::http {

class Gate {
 public:
  struct Rules {
    std::function<bool()> is_open;
    std::function<bool(std::string_view path)> exempts;  // such requests pass a closed gate
    std::string reason;                                  // printable ASCII without '%', as gRPC needs it
  };

  Gate(boost::asio::io_context& io, Rules rules);
  ~Gate();  // the listeners that use it must have closed their connections
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  [[nodiscard]] bool is_open() { return opened_ || (opened_ = rules_.is_open()); }
  // Gives the request to `handler`, now or when the gate opens, or refuses it.
  void pass(Exchange& exchange, Handler& handler);

 private:
  class Waiting;

  void check_soon();
  void refuse(Exchange& exchange) const;

  Rules rules_;
  boost::asio::steady_timer timer_;
  Clock::time_point closed_since_ = Clock::now();
  std::list<boost::intrusive_ptr<Waiting>> waiting_;
  std::shared_ptr<std::size_t> waiting_bytes_ = std::make_shared<std::size_t>(0);
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  bool opened_ = false;
  bool checking_ = false;
};

}  // namespace quorate::http
