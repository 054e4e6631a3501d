// What the services of keyspaces have in common: the ports where their clients come in, and the moment from
// which they are served.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "admin/pages.h"
#include "admin/service.h"
#include "http/gate.h"
#include "http/listener.h"
#include "observatory/subjects.h"
#include "server/service.h"
#include "tls/context.h"

namespace quorate::server {

class DashboardPages;

class Listeners {
 public:
  explicit Listeners(const Served& served) : Listeners(served.premises()) {}
  explicit Listeners(const Premises& premises);
  ~Listeners();
  Listeners(const Listeners&) = delete;
  Listeners& operator=(const Listeners&) = delete;

  // These two are on every client port. See admin/hooks.h for what a model may tell them, before show().
  [[nodiscard]] quorate::admin::Service& admin() { return admin_; }
  [[nodiscard]] quorate::admin::Pages& pages() { return pages_; }
  [[nodiscard]] const quorate::admin::Service& admin() const { return admin_; }
  [[nodiscard]] const quorate::admin::Pages& pages() const { return pages_; }

  void show(SubjectPtr subject);  // in the dashboard, at /ui of the clients' addresses; before listen()
  // The keyspace's certificate, if it has one; before any address that needs it. `alpn`: protocols to agree
  // on.
  [[nodiscard]] std::expected<void, std::string> open_tls(std::vector<std::string> alpn);
  // `whom`: it serves, for the log. With a `speaker`, something else than HTTP is spoken.
  [[nodiscard]] std::expected<void, std::string> listen(const net::Address& address, http::Handler& handler,
                                                        const char* whom, const http::Limits& limits,
                                                        http::Speaker speaker = nullptr);
  [[nodiscard]] std::expected<void, std::string> listen_for_metrics();  // with pages(), on `listen_metrics`
  [[nodiscard]] tls::Context::Handshakes handshakes() const;            // of clients
  // Calls once, when the log has a leader.
  void await_leader(std::function<void()> ready);
  void shutdown(std::function<void()> done);  // no new requests; `done` when the open ones have ended

 private:
  void remove_socket_files();
  void leave_door();
  void host_guests(http::Listener& listener, const net::Address& address);
  [[nodiscard]] tls::Context* tls_of(const net::Address& address) const;

  const Premises served_;
  quorate::admin::Service admin_{served_};
  quorate::admin::Pages pages_{admin_};
  boost::asio::steady_timer ready_timer_;
  std::shared_ptr<tls::Context> tls_;
  std::shared_ptr<tls::Context> metrics_tls_;
  std::unique_ptr<DashboardPages> dashboard_;
  std::vector<std::unique_ptr<http::Listener>> all_;
  std::unique_ptr<http::Gate> gate_;
  std::vector<std::string> socket_files_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::server
