// Ends a server in order: leadership is handed over, clients' requests end, the node stops. Each step is
// bounded.
#pragma once

#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include "runtime/node.h"
#include "server/services.h"

namespace quorate::server {

class Shutdown {
 public:
  Shutdown(runtime::Node& node, Services& services);

  void await_signal();
  // The cluster removed this member. It stays for a moment: whoever asked for that at this node waits for the
  // answer, and the others may yet ask it for what they lack.
  void leave();
  [[nodiscard]] bool signalled() const { return signalled_; }

 private:
  void hand_over();
  void close_listeners();

  runtime::Node& node_;
  Services& services_;
  boost::asio::signal_set signals_;
  boost::asio::steady_timer limit_;
  bool signalled_ = false;
  bool begun_ = false;
  bool closing_ = false;
  int waiting_ = 0;
};

}  // namespace quorate::server
