#include "net/dial.h"

#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "net/connect.h"

namespace quorate::net {
namespace {

using boost::system::error_code;

class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(boost::asio::io_context& context, Address address, std::shared_ptr<tls::Context> tls, Dialled done)
      : context_(context),
        address_(std::move(address)),
        tls_(std::move(tls)),
        done_(std::move(done)),
        timer_(context) {
    if (tls_ && tls_->settings().always_dials) address_.tls = true;
  }

  void start(std::chrono::milliseconds limit) {
    if (address_.tls && !tls_) {
      return boost::asio::post(context_, [self = shared_from_this()] {
        self->fail(
            "its URL is https, and this node has no certificates for peers (peer-cert-file, [node.tls])");
      });
    }
    timer_.expires_after(limit);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
      if (!error) self->fail("no answer in time");
    });
    Connected connected =
        [self = shared_from_this()](std::expected<boost::asio::ip::tcp::socket, std::string> socket) {
          if (!socket) return self->fail(socket.error());
          self->deliver(self->address_.tls ? tls_stream(std::move(*socket), self->tls_, self->address_.host)
                                           : plain_stream(std::move(*socket)));
        };
    const std::string& host = address_.ip.empty() ? address_.host : address_.ip;
    connecting_ = address_.path.empty()
                      ? Connecting::to_host(context_, host, address_.port, std::move(connected))
                      : Connecting::to_file(context_, address_.path, std::move(connected));
  }

 private:
  void fail(const std::string& reason) { deliver(std::unexpected(to_string(address_) + ": " + reason)); }
  void deliver(std::expected<std::unique_ptr<Stream>, std::string> result) {
    timer_.cancel();
    if (const auto connecting = connecting_.lock()) connecting->cancel();
    if (auto done = std::exchange(done_, nullptr)) done(std::move(result));
  }

  boost::asio::io_context& context_;
  Address address_;
  std::shared_ptr<tls::Context> tls_;
  Dialled done_;
  std::weak_ptr<Connecting> connecting_;  // it holds this attempt, so both end with their reactor
  boost::asio::steady_timer timer_;
};

}  // namespace

void dial(boost::asio::io_context& context, const Address& address, std::chrono::milliseconds limit,
          const std::shared_ptr<tls::Context>& tls, Dialled done) {
  std::make_shared<Attempt>(context, address, tls, std::move(done))->start(limit);
}

}  // namespace quorate::net
