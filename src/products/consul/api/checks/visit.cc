#include "consul/api/checks/visit.h"

#include <array>
#include <utility>

#include "tls/aside.h"

namespace quorate::api::checks {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

// Only its handle owns it: what it waits for holds it weakly.
class Visit : public std::enable_shared_from_this<Visit> {
 public:
  Visit(Route route, Place place, std::shared_ptr<Dialogue> dialogue, Visited done)
      : route_(std::move(route)),
        place_(std::move(place)),
        dialogue_(std::move(dialogue)),
        done_(std::move(done)),
        socket_(route_.network.io()) {}

  void begin() { pending_ = route_.network.resolve(place_.host, then(&Visit::resolved)); }

 private:
  template <class Argument>
  std::function<void(Argument)> then(void (Visit::*step)(Argument)) {
    return [weak = weak_from_this(), step](Argument argument) {
      if (const auto self = weak.lock(); self && self->done_) (*self.*step)(std::forward<Argument>(argument));
    };
  }

  void resolved(Network::Found found) {
    if (!found) return fail("lookup " + place_.host + ": " + found.error());
    std::vector<tcp::endpoint> allowed;
    for (const auto& address : *found) {
      if (route_.targets == nullptr || route_.targets->allows(address))
        allowed.emplace_back(address, place_.port);
    }
    if (allowed.empty()) return fail(found->empty() ? "it has no address" : not_allowed(found->front()));
    pending_ = route_.network.dial(std::move(allowed), then(&Visit::connected));
  }

  void connected(std::expected<tcp::socket, std::string> reached) {
    if (!reached) return fail(reached.error());
    socket_ = std::move(*reached);
    error_code error;
    socket_.set_option(tcp::no_delay(true), error);
    socket_.non_blocking(true, error);
    if (error) return fail(error.message());
    if (route_.tls)
      tls_ = std::make_shared<tls::Channel>(*route_.tls,
                                            route_.server_name.empty() ? place_.host : route_.server_name);
    received({});
  }

  void readable(const error_code&) {
    std::array<char, 64U << 10U> buffer;
    error_code error;
    const std::size_t size = socket_.read_some(boost::asio::buffer(buffer), error);
    if (error == boost::asio::error::would_block) return await_input();
    if (!error) return received({buffer.data(), size});
    if (error != boost::asio::error::eof) return fail(error.message());
    if (dialogue_->ends_by_hang_up()) return finish({});
    fail(tls_ && !tls_->ready() ? tls_->hang_up()
                                : "the server closed the connection before it had answered");
  }

  void received(std::string_view bytes) {
    if (!tls_ || tls_->ready()) return take(bytes);
    tls::shake_hands_aside(route_.network.io(), tls::Whose::clients, tls_, bytes,
                           [go_on = then(&Visit::take)] { go_on({}); });
  }

  void take(std::string_view bytes) {
    std::string plain;
    std::expected<void, std::string> decrypted;
    if (tls_) {
      decrypted = tls_->receive(bytes, plain);
      bytes = plain;
    }
    std::string reply;
    Dialogue::Over over = false;
    if (!begun_ && (!tls_ || tls_->ready())) {
      begun_ = true;
      over = dialogue_->hear({}, reply);
    }
    if (over == false && !bytes.empty()) over = dialogue_->hear(bytes, reply);
    // The last words and the end of TLS may come in one piece.
    if (over == false && !decrypted) over = dialogue_->ends_by_hang_up();
    if (tls_ && decrypted) tls_->send(reply);
    out_ += tls_ ? tls_->output() : std::string_view(reply);
    if (tls_) tls_->output_taken();
    if (!writing_) writable({});
    if (!over) return fail(over.error());
    if (*over) return finish({});
    if (!decrypted) return fail(decrypted.error());
    await_input();
  }

  // A failure shows in reading, after whatever the server has answered.
  void writable(const error_code&) {
    error_code error;
    while (!out_.empty() && !error) out_.erase(0, socket_.write_some(boost::asio::buffer(out_), error));
    writing_ = error == boost::asio::error::would_block;
    if (writing_) socket_.async_wait(tcp::socket::wait_write, then(&Visit::writable));
  }

  void await_input() { socket_.async_wait(tcp::socket::wait_read, then(&Visit::readable)); }
  void fail(std::string why) { finish(std::unexpected(std::move(why))); }
  void finish(std::expected<void, std::string> result) {
    error_code ignored;
    socket_.close(ignored);
    std::exchange(done_, nullptr)(std::move(result));
  }

  Route route_;
  Place place_;
  std::shared_ptr<Dialogue> dialogue_;
  Visited done_;
  tcp::socket socket_;
  std::shared_ptr<tls::Channel> tls_;
  Pending pending_;
  std::string out_;
  bool writing_ = false;
  bool begun_ = false;
};

}  // namespace

std::string not_allowed(const boost::asio::ip::address& address) {
  return address.to_string() +
         " is not among the addresses that checks may dial (`targets` in [keyspace.consul.checks])";
}

Pending visit(Route route, Place place, std::shared_ptr<Dialogue> dialogue, Visited done) {
  auto visiting =
      std::make_shared<Visit>(std::move(route), std::move(place), std::move(dialogue), std::move(done));
  visiting->begin();
  return visiting;
}

}  // namespace quorate::api::checks
