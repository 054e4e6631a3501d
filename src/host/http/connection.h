// One client connection: finds out which protocol it speaks, then carries bytes between transport and
// session.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "http/exchange.h"
#include "http/limits.h"
#include "http/transport.h"

namespace quorate::http {

class Connection;
class Gate;
class Session;
class StreamPool;

// Begins what is spoken on a connection whose client has just said its first words.
using Speaker = std::function<std::unique_ptr<Session>(Connection&)>;

// What the connections of one listener share. Everything runs on the listener's reactor.
struct Hub {
  Hub(boost::asio::io_context& reactor, Handler& the_handler, Limits the_limits);
  ~Hub();
  Hub(const Hub&) = delete;
  Hub& operator=(const Hub&) = delete;

  boost::asio::io_context* io;
  Handler* handler;
  Limits limits;
  Clock::time_point now;  // of the last tick: precise enough for time-outs
  std::unique_ptr<Share> share;
  std::string write_buffer;
  std::unique_ptr<StreamPool> streams;
  Speaker speaker;           // where another protocol than HTTP is spoken
  std::size_t arriving = 0;  // bytes of requests that the handler has not seen yet
  std::size_t calls = 0;     // open streams of HTTP/2
  bool plain_too = false;    // beside TLS
  Gate* gate = nullptr;      // null: requests go straight to their handlers
  Strikes strikes;
  struct Guest {  // a handler of some paths, beside whatever the port speaks
    std::function<bool(std::string_view path)> claims;
    Handler* handler;
  };
  std::vector<Guest> guests;

  [[nodiscard]] Handler& handler_of(const Exchange& exchange) const;
  [[nodiscard]] bool asks_guest(std::string_view first_bytes) const;  // of a connection

  void dispatch(Exchange& exchange) const;  // to its handler, through the gate

  // Output of one turn of the reactor is collected: connections with something to say are flushed once, after
  // the handlers that are ready now.
  void flush_soon(Connection& connection);
  // How long a client may take nothing of what waits for it.
  [[nodiscard]] Clock::duration patience() const {
    return handler->backlog->pressed() ? limits.pressed_timeout : limits.stall_timeout;
  }
  // Logs why somebody is turned away, if that is news.
  void report(const std::string& remote, const std::string& why);

 private:
  void flush_all();
  std::vector<std::weak_ptr<Connection>> dirty_;
  tls::Complaints complaints_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// One protocol on one connection.
class Session {
 public:
  Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  virtual ~Session() = default;  // closes its exchanges

  [[nodiscard]] virtual bool received(std::string_view data) = 0;  // false: the client broke the protocol
  [[nodiscard]] virtual bool produce(std::string& out, std::size_t about) = 0;  // false: likewise
  [[nodiscard]] virtual bool over() const = 0;          // nothing to say or hear any more: close once flushed
  [[nodiscard]] virtual bool idle() const = 0;          // no exchange open
  [[nodiscard]] virtual bool reading_head() const = 0;  // a request head has begun and is not complete
  virtual void tick(Clock::time_point now) = 0;         // deadlines of exchanges
  virtual void begin_shutdown() = 0;                    // finish what is open, take nothing new
  virtual void head_overdue() {}                        // the connection is closed for that
  // The client sends no more, and may be gone. True: the connection stays until the session is over().
  [[nodiscard]] virtual bool outlives_input() { return false; }
  // Before this time tick() has nothing to do. Asked after each flush and each tick.
  [[nodiscard]] virtual Clock::time_point next_tick() const { return {}; }
  // Who goes on, if the protocol has just been changed. Asked for after each of the above.
  [[nodiscard]] virtual std::unique_ptr<Session> successor() { return nullptr; }
};

class Connection final : public Transport::Observer {
 public:
  using MakeTransport = std::function<std::unique_ptr<Transport>(Transport::Observer&)>;

  Connection(Hub& hub, Tcp::socket socket, tls::Context* tls);
  Connection(Hub& hub, const MakeTransport& make_transport);  // over anything that carries bytes
  ~Connection() override;

  void start() { transport_->start(); }
  void received(std::string_view data) override;
  void drained() override {
    hold(0);
    flush();
  }
  void lost() override {
    if (!session_ || !session_->outlives_input()) close();
  }

  void flush();  // now; sessions use flush_soon()
  void flush_soon();
  void tick();
  // The listener skips a connection until then: a look at each of thousands would cost more than their work.
  [[nodiscard]] Clock::time_point next_tick() const { return next_tick_; }
  void tick_by(Clock::time_point at) { next_tick_ = std::min(next_tick_, at); }
  void begin_shutdown();
  void close();
  void struck(const Limit& limit);  // tells the log that the client has met a limit
  void stalled() { struck(hub_.handler->backlog->pressed() ? limit::pressed : limit::stall); }
  [[nodiscard]] bool closed() const { return closed_; }
  [[nodiscard]] bool idle() const { return !session_ || session_->idle(); }
  [[nodiscard]] Hub& hub() { return hub_; }
  [[nodiscard]] bool secure() const { return transport_->secure(); }
  [[nodiscard]] Transport& transport() { return *transport_; }

 private:
  friend struct Hub;
  void detect(std::string_view data);
  void feed(std::string_view data);
  void hold(std::size_t unsent);
  void change_session();
  void write_output();
  void check_time_outs();
  void plan_tick();

  Hub& hub_;
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<Session> session_;
  std::string early_;             // bytes before the protocol is known: at most three
  Clock::time_point head_since_;  // when the head being waited for began
  Clock::time_point last_activity_;
  Clock::time_point last_progress_;  // of output
  Clock::time_point next_tick_;
  std::size_t last_unsent_ = 0;
  std::size_t held_ = 0;  // of the handler's backlog: what the transport could not send yet
  bool awaiting_head_ = true;
  bool dirty_ = false;
  bool shutting_down_ = false;
  bool failing_ = false;  // broken by the client: closed once its last words are flushed
  bool closed_ = false;
};

std::unique_ptr<Session> make_http1_session(Hub& hub, Connection& connection);
std::unique_ptr<Session> make_http2_session(Hub& hub, Connection& connection);

}  // namespace quorate::http
