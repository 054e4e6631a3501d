#include "server/pool/door.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "consul/service/consul_failover.h"
#include "net/acceptor.h"
#include "server/when_all.h"

namespace quorate::server {

Door::Door(const Place& place, std::uint64_t key, relay::Relay::Holders holders)
    : place_(place), key_(key), holders_(std::move(holders)), timer_(place.io) {}

Door::~Door() {
  if (own_ != nullptr) detach(*own_);
}

// A plain address on loopback beside one with TLS is for this machine alone.
void Door::attach(http::Listener& listener, const Keyspace& config) {
  using Demands = relay::Relay::Demands;
  const bool tls = config.tls && std::ranges::any_of(config.listen, &net::Address::tls);
  const Demands demands = !tls                                 ? Demands::nothing
                          : config.tls->demands_certificates() ? Demands::certificate
                                                               : Demands::tls;
  if (own_ != nullptr) return;
  own_ = &listener;
  place_.relay.offer(key_, own_, demands);
}

void Door::detach(const http::Listener& listener) {
  if (own_ != &listener) return;
  own_ = nullptr;
  place_.relay.offer(key_, nullptr);
}

void Door::open(const Keyspace& config) {
  alive_ = std::make_shared<bool>();
  ports_.clear();
  tls_.reset();
  config_ = std::make_unique<const Keyspace>(config);
  for (const auto& address : config.listen) {
    if (address.path.empty() && !config.hidden)
      ports_.push_back(std::make_unique<Port>(address, boost::asio::ip::tcp::acceptor(place_.io)));
  }
  bind();
}

void Door::bind() {
  bool all = true;
  for (auto& port : ports_) {
    if (port->acceptor.is_open()) continue;
    const net::Address& address = port->address;
    auto opened =
        net::open_acceptor(place_.io, address.host == "localhost" ? "127.0.0.1" : address.host, address.port);
    if (opened) {
      port->acceptor = std::move(*opened);
      spdlog::info("keyspace {}: clients come in on {}", config_->name, net::to_url(address));
      accept(*port);
    } else if (!std::exchange(port->warned, true)) {
      spdlog::warn("keyspace {}: {}. It is tried again. Nodes on one machine need a host each: see node.host",
                   config_->name, opened.error());
    }
    all = all && opened;
  }
  if (all) return;
  timer_.expires_after(std::chrono::seconds(1));
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) bind();
  });
}

void Door::accept(Port& port) {
  port.acceptor.async_accept([this, &port, alive = std::weak_ptr(alive_)](
                                 boost::system::error_code error, boost::asio::ip::tcp::socket socket) {
    if (alive.expired()) return;
    if (error) {  // out of descriptors, say: it must not spin
      auto pause = std::make_shared<boost::asio::steady_timer>(place_.io, std::chrono::milliseconds(100));
      return pause->async_wait([this, &port, alive, pause](boost::system::error_code) {
        if (!alive.expired()) accept(port);
      });
    }
    // A file may list addresses with TLS and without, and a listener is for one kind.
    const bool fits = own_ != nullptr && own_->has_tls() == port.address.tls;
    if (http::Listener* listener = fits ? own_ : relayed(port)) listener->take_over(std::move(socket));
    accept(port);
  });
}

// Without its certificate or its CA the port lets nobody in.
http::Listener* Door::relayed(Port& port) {
  if (port.relayed) return port.relayed.get();
  if (port.address.tls && !tls_) {
    tls::Settings settings = config_->tls.value_or(tls::Settings());
    if (config_->model != "zookeeper" && config_->model != "redis") settings.alpn = http::http_protocols;
    auto context = tls::Context::open(tls::Side::server, std::move(settings));
    if (!context) {
      if (!std::exchange(tls_warned_, true))
        spdlog::error("keyspace {}: TLS: {}", config_->name, context.error());
      return nullptr;
    }
    tls_ = std::move(*context);
  }
  http::Limits limits;
  limits.descriptors = place_.descriptors;
  limits.shutdown_grace = std::chrono::milliseconds(300);
  port.relayed =
      std::make_unique<http::Listener>(place_.io, nobody_, limits, port.address.tls ? tls_.get() : nullptr);
  const http::Speaker speaker = place_.relay.speaker(key_, holders_);
  port.relayed->speak(config_->consul ? with_consul_failover(speaker) : speaker);
  return port.relayed.get();
}

// The agent is one more client of the relay.
boost::asio::ip::tcp::socket Door::dial_link() {
  using Tcp = boost::asio::ip::tcp;
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return Tcp::socket(place_.io);
  if (!links_) {
    links_ = std::make_unique<http::Listener>(place_.io, nobody_);
    links_->speak(place_.relay.speaker(~key_, holders_));
  }
  links_->adopt(Tcp::socket(place_.io, Tcp::v4(), ends[0]));
  return {place_.io, Tcp::v4(), ends[1]};
}

void Door::shutdown(std::function<void()> done) {
  if (!std::exchange(alive_, nullptr)) return done();
  const auto all = when_all(place_.io, std::move(done));
  for (auto& port : ports_) {
    boost::system::error_code ignored;
    port->acceptor.close(ignored);
    if (port->relayed) port->relayed->shutdown([all] {});
  }
}

}  // namespace quorate::server
