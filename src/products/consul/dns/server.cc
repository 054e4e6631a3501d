#include "consul/dns/server.h"

#include <random>
#include <vector>

#include "consul/dns/udp.h"
#include "http/listener.h"
#include "net/acceptor.h"

namespace quorate::api::dns {
namespace {

// Messages behind their lengths (RFC 7766 §8). They are answered as the client takes the answers.
class TcpSession final : public http::Session {
 public:
  TcpSession(Source& source, http::Connection& connection) : source_(source), connection_(connection) {}

  bool received(std::string_view data) override {
    input_ += data;
    if (input_.size() > kMostWaiting && !std::exchange(paused_, true))
      connection_.transport().pause_reading();
    return true;
  }
  bool produce(std::string& out, std::size_t about) override {
    std::string_view rest = input_;
    std::string response;
    out += std::exchange(*forwarded_, {});
    for (int turn = 0; out.size() < about && !awaiting_ && first(rest); ++turn) {
      if (turn == kMostInATurn) {
        connection_.flush_soon();
        break;
      }
      const auto request = *first(rest);
      rest.remove_prefix(2 + request.size());
      if (!source_.responder) {
        if (!forward(request)) return false;
        continue;
      }
      if (!source_.responder->respond(request, Over::tcp, response)) return false;
      append16(out, response.size());
      out += response;
    }
    input_.erase(0, input_.size() - rest.size());
    if (input_.size() <= kMostWaiting && std::exchange(paused_, false))
      connection_.transport().resume_reading();
    return true;
  }
  [[nodiscard]] bool over() const override { return ending_ && idle(); }
  [[nodiscard]] bool idle() const override { return !first(input_) && !awaiting_ && forwarded_->empty(); }
  [[nodiscard]] bool reading_head() const override { return !input_.empty() && idle(); }
  void tick(http::Clock::time_point) override {}
  void begin_shutdown() override { ending_ = true; }
  [[nodiscard]] http::Clock::time_point next_tick() const override { return http::Clock::time_point::max(); }

 private:
  static constexpr std::size_t kMostWaiting = 2 + 0xffff;
  static constexpr int kMostInATurn = 256;

  static std::optional<std::string_view> first(std::string_view bytes) {
    if (bytes.size() < 2) return std::nullopt;
    const std::size_t size =
        std::size_t{static_cast<unsigned char>(bytes[0])} << 8U | static_cast<unsigned char>(bytes[1]);
    return bytes.size() - 2 >= size ? std::optional(bytes.substr(2, size)) : std::nullopt;
  }

  bool forward(std::string_view request) {
    awaiting_ = true;
    return source_.ask(request, Over::tcp,
                       [this, alive = std::weak_ptr(forwarded_)](std::string_view response) {
                         if (alive.expired()) return;
                         awaiting_ = false;
                         append16(*forwarded_, response.size());
                         *forwarded_ += response;
                         connection_.flush_soon();
                       });
  }

  Source& source_;
  http::Connection& connection_;
  std::string input_;
  std::shared_ptr<std::string> forwarded_ = std::make_shared<std::string>();  // another node's response
  bool awaiting_ = false;
  bool paused_ = false;
  bool ending_ = false;
};

}  // namespace

// As a handler it only keeps the accounts of its listeners, which speak no HTTP.
struct Server::Impl final : http::Handler {
  Impl(boost::asio::io_context& reactor, http::Limits its_limits) : io(reactor), limits(its_limits) {
    limits.idle_timeout = std::chrono::seconds(30);
    limits.configurable = false;
    backlog->limit = 64U << 20U;
  }
  void handle(http::Exchange& exchange) override { exchange.abort(); }

  boost::asio::io_context& io;
  Source source;
  std::string objection;
  http::Limits limits;
  std::vector<std::shared_ptr<UdpPort>> udp;
  std::vector<std::unique_ptr<http::Listener>> tcp;
};

Server::Server(boost::asio::io_context& io, const models::consul::ConsulModel& model, Settings settings,
               http::Limits limits)
    : impl_(std::make_unique<Impl>(io, limits)) {
  impl_->objection = objection(settings);
  impl_->source.responder.emplace(model, std::move(settings), std::random_device()());
}

Server::Server(boost::asio::io_context& io, Forward forward, http::Limits limits)
    : impl_(std::make_unique<Impl>(io, limits)) {
  impl_->source.forward = std::move(forward);
}

Server::~Server() = default;

std::string Server::objection(const Settings& settings) {
  if (Zone(settings).valid()) return {};
  return "the domain and the datacenter must make a name in DNS: letters, digits, '-' and '_', and dots only "
         "in the domain";
}

std::expected<std::uint16_t, std::string> Server::listen(const std::string& host, std::uint16_t port) {
  if (!impl_->objection.empty()) return std::unexpected(impl_->objection);
  for (int attempt = 1;; ++attempt) {  // a port that is free for TCP may be taken for UDP
    auto acceptor = net::open_acceptor(impl_->io, host == "localhost" ? "127.0.0.1" : host, port);
    if (!acceptor) return std::unexpected(acceptor.error());
    const auto where = acceptor->local_endpoint();
    auto udp = std::make_shared<UdpPort>(impl_->io, impl_->source);
    if (const auto bound = udp->listen({where.address(), where.port()}); !bound) {
      if (port == 0 && attempt < 16) continue;
      return std::unexpected("cannot listen on " + net::to_string(where) + " for UDP: " + bound.error());
    }
    impl_->udp.push_back(std::move(udp));
    auto& tcp = impl_->tcp.emplace_back(std::make_unique<http::Listener>(impl_->io, *impl_, impl_->limits));
    tcp->speak([&source = impl_->source](http::Connection& connection) {
      return std::make_unique<TcpSession>(source, connection);
    });
    tcp->listen(std::move(*acceptor));
    return where.port();
  }
}

std::uint64_t Server::queries() const { return impl_->source.responder->queries(); }

std::string Server::respond(std::string_view packet, Over over, std::string_view agent) {
  std::string response;
  return impl_->objection.empty() && impl_->source.responder->respond(packet, over, response, agent)
             ? response
             : "";
}

}  // namespace quorate::api::dns
