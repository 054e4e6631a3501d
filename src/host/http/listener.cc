#include "http/listener.h"

#include <netinet/tcp.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "http/refusal.h"
#include "tls/aside.h"

namespace quorate::http {

namespace {

// A peer that vanished without a word is noticed by the kernel within minutes.
void set_options(Tcp::socket& socket) {
  boost::system::error_code ignored;
  socket.set_option(Tcp::no_delay(true), ignored);
  socket.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  using Seconds = boost::asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPIDLE>;
  using Interval = boost::asio::detail::socket_option::integer<IPPROTO_TCP, TCP_KEEPINTVL>;
  socket.set_option(Seconds(60), ignored);
  socket.set_option(Interval(10), ignored);
}

}  // namespace

Listener::Listener(boost::asio::io_context& io, Handler& handler, Limits limits, tls::Context* tls)
    : hub_(io, handler, limits), tls_(tls), acceptor_(io), timer_(io), accept_timer_(io) {}

Listener::~Listener() { close(); }

std::expected<void, std::string> Listener::listen(const std::string& host, std::uint16_t port) {
  boost::system::error_code error;
  Tcp::resolver resolver(*hub_.io);
  auto found = resolver.resolve(host, std::to_string(port),
                                Tcp::resolver::passive | Tcp::resolver::numeric_service, error);
  const std::string name = host + ":" + std::to_string(port);
  if (error) return std::unexpected("cannot resolve " + name + ": " + error.message());
  const Tcp::endpoint endpoint = *found.begin();
  acceptor_.open(endpoint.protocol(), error);
  if (!error) acceptor_.set_option(Tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor_.bind(endpoint, error);
  if (!error) acceptor_.listen(boost::asio::socket_base::max_listen_connections, error);
  if (error) {
    boost::system::error_code ignored;
    acceptor_.close(ignored);
    return std::unexpected("cannot listen on " + name + ": " + error.message());
  }
  accept();
  return {};
}

void Listener::listen(Tcp::acceptor acceptor) {
  acceptor_ = std::move(acceptor);
  accept();
}

std::uint16_t Listener::port() const {
  boost::system::error_code ignored;
  const auto local = acceptor_.local_endpoint(ignored);
  return local.data()->sa_family == AF_UNIX ? 0 : local.port();
}

void Listener::accept() {
  closed_ = false;
  acceptor_.async_accept([this, alive = std::weak_ptr<bool>(alive_)](const auto& error, Tcp::socket socket) {
    // Closed, maybe with a connection in hand that came in the same turn.
    if (alive.expired() || !acceptor_.is_open()) return;
    if (error) {
      complain("clients wait to be accepted: " + error.message());
      return accept_later();
    }
    adopt(std::move(socket));
    accept();
  });
}

// Out of descriptors or memory: what is open goes on, and ends in time, which makes room.
void Listener::accept_later() {
  accept_timer_.expires_after(std::chrono::milliseconds(100));
  accept_timer_.async_wait([this, alive = std::weak_ptr<bool>(alive_)](const auto& cancelled) {
    if (!cancelled && !alive.expired() && acceptor_.is_open()) accept();
  });
}

void Listener::complain(const std::string& why) {
  if (const auto now = Clock::now(); now >= quiet_until_) {
    quiet_until_ = now + std::chrono::minutes(1);
    spdlog::warn("port {}: {}", port(), why);
  }
}

bool Listener::admits() {
  if (!shut_down_ && !closed_) {
    if (connections_.empty()) hub_.now = Clock::now();
    if (connections_.size() < hub_.limits.max_connections) return true;
    complain("clients are turned away: " + std::to_string(connections_.size()) +
             " are connected, and no more are served" +
             (hub_.limits.configurable ? "; the setting is keyspace.limits.connections" : ""));
  }
  ++refused_;
  return false;
}

void Listener::adopt(Tcp::socket socket) {
  // The kernel gives the lowest number that is free: all below it are in use.
  if (static_cast<std::uint64_t>(socket.native_handle()) >= hub_.limits.descriptors) {
    ++refused_;
    return complain("clients are turned away: " + std::to_string(hub_.limits.descriptors) +
                    " file descriptors are in use, the rest is for the log, the state and the "
                    "other members; allow more open files (ulimit -n, LimitNOFILE=)");
  }
  if (!admits()) {
    const auto* explains = dynamic_cast<const ExplainsRefusal*>(hub_.handler);
    if (explains == nullptr || tls_ != nullptr || shut_down_ || closed_) return;
    const std::string_view why = explains->too_many_clients();
    (void)::send(socket.native_handle(), why.data(), why.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return;
  }
  set_options(socket);
  begin(std::make_shared<Connection>(hub_, std::move(socket), tls_));
}

void Listener::post(std::move_only_function<void(Listener&)> call) {
  boost::asio::post(io(), [this, alive = std::weak_ptr<bool>(alive_), call = std::move(call)]() mutable {
    if (!alive.expired()) call(*this);
  });
}

void Listener::take_over(Tcp::socket socket) {
  if (&tls::context_of(socket) == &io()) return adopt(std::move(socket));
  boost::system::error_code error;
  const Tcp protocol = socket.local_endpoint(error).protocol();
  const int descriptor = error ? -1 : socket.release(error);
  if (error) return;
  Tcp::socket moved(io());
  moved.assign(protocol, descriptor, error);
  if (error) {
    ::close(descriptor);
    return;
  }
  post([moved = std::move(moved)](Listener& self) mutable { self.adopt(std::move(moved)); });
}

Connection* Listener::adopt(const Connection::MakeTransport& make_transport) {
  return admits() ? &begin(std::make_shared<Connection>(hub_, make_transport)) : nullptr;
}

Connection& Listener::begin(std::shared_ptr<Connection> connection) {
  ++accepted_;
  Connection& begun = *connections_.emplace_back(std::move(connection));
  count_ = connections_.size();
  begun.start();
  arm_tick();
  return begun;
}

void Listener::arm_tick() {
  if (ticking_ || connections_.empty()) return;  // an idle port wakes nobody
  ticking_ = true;
  timer_.expires_after(hub_.limits.tick);
  timer_.async_wait([this, alive = std::weak_ptr<bool>(alive_)](const auto& cancelled) {
    if (cancelled || alive.expired()) return;
    ticking_ = false;
    tick();
  });
}

void Listener::tick() {
  hub_.now = Clock::now();
  for (std::size_t i = connections_.size(); i-- > 0;) {
    Connection& connection = *connections_[i];
    if (hub_.now < connection.next_tick()) continue;
    connection.tick();
    if (!connection.closed()) continue;
    connections_[i].swap(connections_.back());
    connections_.pop_back();
  }
  count_ = connections_.size();
  if (shut_down_ && (connections_.empty() || hub_.now >= shutdown_at_)) {
    auto done = std::exchange(shut_down_, nullptr);
    close();
    return done();
  }
  arm_tick();
}

void Listener::shutdown(std::function<void()> done) {
  boost::system::error_code ignored;
  acceptor_.close(ignored);
  hub_.now = Clock::now();
  shutdown_at_ = hub_.now + hub_.limits.shutdown_grace;
  shut_down_ = std::move(done);
  for (const auto& connection : connections_) connection->begin_shutdown();
  if (connections_.empty()) {
    boost::asio::post(*hub_.io, [this, alive = std::weak_ptr<bool>(alive_)] {
      if (!alive.expired()) tick();
    });
  }
}

void Listener::close() {
  closed_ = true;
  boost::system::error_code ignored;
  acceptor_.close(ignored);
  timer_.cancel();
  accept_timer_.cancel();
  for (const auto& connection : connections_) connection->close();
  connections_.clear();
}

Listener::Statistics Listener::statistics() const { return {connections_.size(), accepted_, refused_}; }

}  // namespace quorate::http
