#include "server/listeners.h"

#include <utility>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "net/acceptor.h"
#include "net/socket_file.h"
#include "tls/self_signed.h"

namespace quorate::server {

Listeners::Listeners(const Served& served) : served_(served), ready_timer_(served.node.context()) {}

Listeners::~Listeners() {
  *alive_ = false;
  remove_socket_files();
  for (auto& listener : all_) listener->close();
}

// While they are still listened on: after that, a successor may have made its own.
void Listeners::remove_socket_files() {
  for (const auto& path : std::exchange(socket_files_, {})) ::unlink(path.c_str());
}

std::expected<void, std::string> Listeners::open_tls(std::vector<std::string> alpn) {
  const Keyspace& config = served_.config;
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

std::expected<void, std::string> Listeners::listen(const net::Address& address, http::Handler& handler,
                                                   const char* whom, const http::Limits& limits,
                                                   http::Speaker speaker) {
  const Keyspace& config = served_.config;
  const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
  auto acceptor = address.path.empty() ? net::open_acceptor(served_.node.context(), host, address.port)
                                       : net::listen_on_file(served_.node.context(), address.path);
  if (!acceptor) return std::unexpected("keyspace '" + config.name + "': " + acceptor.error());
  if (!address.path.empty()) socket_files_.push_back(address.path);
  auto listener = std::make_unique<http::Listener>(served_.node.context(), handler, limits,
                                                   address.tls ? tls_.get() : nullptr);
  const bool http = !speaker;
  if (speaker) listener->speak(std::move(speaker));
  listener->listen(std::move(*acceptor));
  const std::string where =
      http ? net::to_url(address) : net::to_string(address) + (address.tls ? " (TLS)" : "");
  spdlog::info("keyspace {}: serving {} on {}{}", config.name, whom, where,
               address.tls && config.tls->verify ? ", who must show a certificate" : "");
  all_.push_back(std::move(listener));
  return {};
}

// Whoever can be read from has joined the others, and answers.
void Listeners::await_leader(std::function<void()> ready) {
  served_.keyspace.read(
      replicated_log::ReadMode::quorum,
      [this, alive = alive_, ready = std::move(ready)](const replica::Outcome<Index>& outcome) mutable {
        if (!*alive) return;
        if (outcome) {
          spdlog::info("keyspace {}: ready to serve client requests", served_.config.name);
          return ready();
        }
        ready_timer_.expires_after(std::chrono::milliseconds(100));
        ready_timer_.async_wait([this, ready = std::move(ready)](boost::system::error_code error) mutable {
          if (!error) await_leader(std::move(ready));
        });
      });
}

void Listeners::shutdown(std::function<void()> done) {
  ready_timer_.cancel();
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
