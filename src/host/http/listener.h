// The shared port: HTTP/2 (prior knowledge, or ALPN over TLS) and HTTP/1.1 on one address.
#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "http/connection.h"

namespace quorate::http {

class Listener {
 public:
  // `handler` and `tls` must outlive the listener. Everything happens on `io`, run by one thread.
  Listener(boost::asio::io_context& io, Handler& handler, Limits limits = {}, tls::Context* tls = nullptr);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // Port 0 takes a free one. The error names the address and the system's reason.
  [[nodiscard]] std::expected<void, std::string> listen(const std::string& host, std::uint16_t port);
  void listen(Tcp::acceptor acceptor);  // that somebody else has opened, on the same `io`
  [[nodiscard]] std::uint16_t port() const;
  [[nodiscard]] bool has_tls() const { return tls_ != nullptr; }
  // Another protocol than HTTP, over the same transports and within the same bounds. `speaker` outlives the
  // listener's connections, and is told before the first of them.
  void speak(Speaker speaker) { hub_.speaker = std::move(speaker); }
  void serve_plain_too() { hub_.plain_too = true; }  // each client chooses, where there is TLS
  // Another handler gets the requests for the paths that it claims, also where another protocol than HTTP is
  // spoken. It outlives the listener's connections.
  void host(Hub::Guest guest) { hub_.guests.push_back(std::move(guest)); }

  void guard_with(Gate* gate) { hub_.gate = gate; }  // it outlives the connections; null: none

  // A client that somebody else has accepted, on the same `io`. Neither needs listen(). A client beyond the
  // limits, or after shutdown() or close(), is turned away: the socket is closed, or null is returned.
  void adopt(Tcp::socket socket);
  Connection* adopt(const Connection::MakeTransport& make_transport);

  // These four are for any thread.
  [[nodiscard]] boost::asio::io_context& io() const { return *hub_.io; }
  void post(std::move_only_function<void(Listener&)> call);  // on `io`, unless the listener is gone by then
  [[nodiscard]] bool seems_full() const { return count_ >= hub_.limits.max_connections; }
  void take_over(Tcp::socket socket);  // as adopt(), from any io_context

  // Takes no new connections, lets open exchanges end (at most Limits::shutdown_grace), then calls `done`.
  void shutdown(std::function<void()> done);
  void close();  // at once

  struct Statistics {
    std::size_t connections = 0;
    std::uint64_t accepted = 0;
    std::uint64_t refused = 0;  // beyond max_connections, or out of descriptors
  };
  [[nodiscard]] Statistics statistics() const;

 private:
  void accept();
  void accept_later();
  void arm_tick();
  void tick();
  [[nodiscard]] bool admits();
  Connection& begin(std::shared_ptr<Connection> connection);
  void complain(const std::string& why);

  Hub hub_;
  tls::Context* tls_;
  Tcp::acceptor acceptor_;
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer accept_timer_;  // for another attempt
  bool ticking_ = false;
  bool closed_ = false;
  std::vector<std::shared_ptr<Connection>> connections_;
  std::atomic<std::size_t> count_ = 0;  // of those
  std::function<void()> shut_down_;
  Clock::time_point shutdown_at_;
  std::uint64_t accepted_ = 0;
  std::uint64_t refused_ = 0;
  Clock::time_point quiet_until_;  // crowds come with many at once: one line a minute
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::http
