#include "server/listeners.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "net/acceptor.h"
#include "net/socket_file.h"
#include "observatory/pages.h"
#include "server/pool/door.h"
#include "server/restart_gate.h"
#include "tls/self_signed.h"

namespace quorate::server {

Listeners::Listeners(const Premises& premises) : served_(premises), ready_timer_(premises.io) {}

Listeners::~Listeners() {
  *alive_ = false;
  remove_socket_files();
  leave_door();
  for (auto& listener : all_) listener->close();
}

void Listeners::show(SubjectPtr subject) {
  if (served_.observatory == nullptr) return;
  node::Lane& lane = served_.log != nullptr ? served_.log->lane() : served_.node.lanes().home();
  admin_.open(*subject);
  dashboard_ = std::make_unique<DashboardPages>(
      DashboardPages::Place{*served_.observatory, lane, served_.node_config, served_.config,
                            served_.runs_pool, [this] { return admin_.trouble(); }},
      std::move(subject));
}

// A port for metrics may lack the TLS of the clients' port, so it gets nothing that takes a login.
void Listeners::host_guests(http::Listener& listener, const net::Address& address) {
  const bool for_clients = std::ranges::count(served_.config.listen, address) != 0;
  if (for_clients || std::ranges::count(served_.config.listen_metrics, address) != 0)
    listener.host({[this](std::string_view path) { return pages_.claims(path); }, &pages_});
  if (!for_clients) return;
  listener.host({[this](std::string_view path) { return admin_.claims(path); }, &admin_});
  if (dashboard_ && served_.node_config.dashboard != "off")
    listener.host({&DashboardPages::claims, dashboard_.get()});
}

std::expected<void, std::string> Listeners::listen_for_metrics() {
  http::Limits limits;
  limits.descriptors = served_.descriptors;
  limits.shutdown_grace = std::chrono::milliseconds(300);
  for (const auto& address : served_.config.listen_metrics) {
    if (auto opened = listen(address, pages_, "metrics", limits); !opened) return opened;
  }
  return {};
}

void Listeners::leave_door() {
  if (served_.door == nullptr) return;
  for (const auto& listener : all_) served_.door->detach(*listener);
}

// While they are still listened on: after that, a successor may have made its own.
void Listeners::remove_socket_files() {
  for (const auto& path : std::exchange(socket_files_, {})) ::unlink(path.c_str());
}

std::expected<void, std::string> Listeners::open_tls(std::vector<std::string> alpn) {
  const Keyspace& config = served_.config;
  if (auto settings = config.metrics_tls) {
    settings->alpn = http::http_protocols;
    auto context = tls::Context::open(tls::Side::server, std::move(*settings));
    if (!context) return std::unexpected("keyspace '" + config.name + "': TLS: " + context.error());
    metrics_tls_ = std::move(*context);
  }
  if (!config.tls) return {};
  auto settings = *config.tls;
  if (const auto& where = config.make_certificate; !where.empty()) {
    std::vector<std::string> hosts;
    for (const auto& address : config.listen) hosts.push_back(address.host);
    if (auto made = tls::self_signed(where, hosts, served_.node_config.certificate_years); !made)
      return std::unexpected("--auto-tls: " + made.error());
  }
  settings.alpn = std::move(alpn);
  auto context = tls::Context::open(tls::Side::server, std::move(settings));
  if (!context) return std::unexpected("keyspace '" + config.name + "': TLS: " + context.error());
  tls_ = std::move(*context);
  return {};
}

tls::Context* Listeners::tls_of(const net::Address& address) const {
  const Keyspace& config = served_.config;
  if (metrics_tls_ && std::ranges::count(config.listen_metrics, address) != 0) return metrics_tls_.get();
  const bool both = config.tls_on_plain_ports && std::ranges::count(config.listen, address) != 0;
  return address.tls || both ? tls_.get() : nullptr;
}

tls::Context::Handshakes Listeners::handshakes() const {
  return tls_ ? tls_->handshakes : tls::Context::Handshakes();
}

std::expected<void, std::string> Listeners::listen(const net::Address& address, http::Handler& handler,
                                                   const char* whom, const http::Limits& limits,
                                                   http::Speaker speaker) {
  const Keyspace& config = served_.config;
  if (!gate_) gate_ = make_restart_gate(served_);
  const bool for_clients = served_.door != nullptr && std::ranges::count(config.listen, address) != 0;
  if (for_clients && served_.log != nullptr && served_.log->seated()) {
    auto& listener =
        *all_.emplace_back(std::make_unique<http::Listener>(served_.io, handler, limits, tls_of(address)));
    listener.guard_with(gate_.get());
    if (speaker) listener.speak(std::move(speaker));
    host_guests(listener, address);
    served_.door->attach(listener, config);
    return {};
  }
  const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
  auto acceptor = address.path.empty() ? net::open_acceptor(served_.io, host, address.port)
                                       : net::listen_on_file(served_.io, address.path);
  if (!acceptor) return std::unexpected("keyspace '" + config.name + "': " + acceptor.error());
  if (!address.path.empty()) socket_files_.push_back(address.path);
  tls::Context* tls = tls_of(address);
  auto listener = std::make_unique<http::Listener>(served_.io, handler, limits, tls);
  listener->guard_with(gate_.get());
  const bool both = tls != nullptr && !address.tls;
  if (both) listener->serve_plain_too();
  const bool http = !speaker;
  if (const int backlog = config.zookeeper.tuning.listen_backlog; !http && backlog > 0) {
    boost::system::error_code ignored;
    acceptor->listen(backlog, ignored);
  }
  if (speaker) listener->speak(std::move(speaker));
  host_guests(*listener, address);
  listener->listen(std::move(*acceptor));
  const std::string where =
      http ? net::to_url(address) : net::to_string(address) + (address.tls ? " (TLS)" : "");
  const bool demands = tls != nullptr && tls->settings().demands_certificates();
  spdlog::info("keyspace {}: serving {} on {}{}", config.name, whom, where,
               both      ? ", with TLS or without"
               : demands ? ", who must show a certificate"
                         : "");
  if (for_clients) served_.door->attach(*listener, config);
  all_.push_back(std::move(listener));
  return {};
}

// Whoever can be read from has joined the others, and answers.
void Listeners::await_leader(std::function<void()> ready) {
  served_.log->read(replicated_log::ReadMode::quorum, [this, alive = alive_, ready = std::move(ready)](
                                                          const replica::Outcome<Index>& outcome) mutable {
    if (!*alive) return;
    if (outcome) {
      spdlog::info("keyspace {}: ready to serve client requests", served_.config.name);
      return ready();
    }
    ready_timer_.expires_after(std::chrono::milliseconds(100));
    ready_timer_.async_wait([this, alive, ready = std::move(ready)](boost::system::error_code error) mutable {
      if (!error && *alive) await_leader(std::move(ready));
    });
  });
}

void Listeners::shutdown(std::function<void()> done) {
  ready_timer_.cancel();
  admin_.stop();
  *alive_ = false;
  leave_door();
  remove_socket_files();
  auto left = std::make_shared<std::size_t>(all_.size());
  auto shared_done = std::make_shared<std::function<void()>>(std::move(done));
  if (*left == 0) return (*shared_done)();
  for (auto& listener : all_) {
    listener->shutdown([left, shared_done] {
      if (--*left == 0) (*shared_done)();
    });
  }
}

}  // namespace quorate::server
