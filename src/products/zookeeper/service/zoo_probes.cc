#include "zookeeper/service/zoo_probes.h"

#include <algorithm>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <spdlog/spdlog.h>

#include "net/acceptor.h"
#include "net/stream.h"
#include "zookeeper/api/words.h"

namespace quorate::server {
namespace {

std::string answer_while_waiting(const std::string& word, const std::vector<std::string>& allowed) {
  if (!api::zookeeper::is_word(word)) return {};
  if (std::ranges::count(allowed, word) == 0 && std::ranges::count(allowed, "*") == 0)
    return word + " is not executed because it is not in the whitelist.\n";
  if (word == "ruok") return "imok";
  return word == "isro" ? "null" : std::string(api::zookeeper::not_serving) + "\n";
}

class WordProbe : public std::enable_shared_from_this<WordProbe> {
 public:
  WordProbe(boost::asio::io_context& context, std::unique_ptr<net::Stream> stream,
            const std::vector<std::string>& allowed, std::shared_ptr<bool> counted)
      : stream_(std::move(stream)), allowed_(allowed), counted_(std::move(counted)), limit_(context, 5s) {}

  void start() {
    limit_.async_wait(
        [self = shared_from_this()](const boost::system::error_code&) { self->stream_->close(); });
    read();
  }

 private:
  static constexpr std::size_t word_size = 4;

  // It reads more than the word. To close with an unread line end would reset the connection.
  void read() {
    stream_->read_some(input_.data() + filled_, input_.size() - filled_,
                       [self = shared_from_this()](boost::system::error_code error, std::size_t bytes) {
                         if (error) return (void)self->limit_.cancel();
                         self->filled_ += bytes;
                         self->filled_ < word_size ? self->read() : self->answer();
                       });
  }

  void answer() {
    output_ = answer_while_waiting(input_.substr(0, word_size), allowed_);
    stream_->write(
        {boost::asio::buffer(output_)},
        [self = shared_from_this()](boost::system::error_code, std::size_t) { self->limit_.cancel(); });
  }

  std::unique_ptr<net::Stream> stream_;
  const std::vector<std::string>& allowed_;
  std::shared_ptr<bool> counted_;
  boost::asio::steady_timer limit_;
  std::string input_ = std::string(256, '\0');
  std::size_t filled_ = 0;
  std::string output_;
};

}  // namespace

std::expected<void, std::string> ZooProbes::listen() {
  if (keyspace_.tls) {
    auto opened = tls::Context::open(tls::Side::server, *keyspace_.tls);
    if (!opened) return std::unexpected("TLS for clients: " + opened.error());
    tls_ = std::move(*opened);
  }
  for (const auto& address : keyspace_.listen) {
    auto acceptor =
        net::open_acceptor(context_, address.host == "localhost" ? "127.0.0.1" : address.host, address.port);
    if (!acceptor) return std::unexpected("clients: " + acceptor.error());
    accept(acceptors_.emplace_back(std::move(*acceptor)), address.tls);
  }
  return {};
}

void ZooProbes::accept(boost::asio::ip::tcp::acceptor& acceptor, bool with_tls) {
  constexpr long most_connections = 64;
  acceptor.async_accept([this, &acceptor, with_tls](const boost::system::error_code& error,
                                                    boost::asio::ip::tcp::socket socket) {
    if (error) {  // out of descriptors, say: the next attempt would fail at once
      spdlog::warn("clients: accepting failed: {}", error.message());
      const auto pause = std::make_shared<boost::asio::steady_timer>(context_, 100ms);
      pause->async_wait([this, &acceptor, with_tls, pause](const boost::system::error_code&) {
        accept(acceptor, with_tls);
      });
      return;
    }
    if (open_.use_count() <= most_connections) {
      auto stream =
          with_tls ? net::tls_stream(std::move(socket), tls_) : net::plain_stream(std::move(socket));
      std::make_shared<WordProbe>(context_, std::move(stream), keyspace_.zookeeper.words, open_)->start();
    }
    accept(acceptor, with_tls);
  });
}

}  // namespace quorate::server
