#include "net/unified_stream.h"

#include <utility>

#include "net/acceptor.h"
#include "net/frame.h"

namespace quorate::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

// Becomes plain or TLS at the first read, by the first byte. What is written before waits for that.
class UnifiedStream final : public Stream {
 public:
  UnifiedStream(tcp::socket socket, std::shared_ptr<tls::Context> context)
      : socket_(std::move(socket)), context_(std::move(context)) {
    error_code gone;
    remote_ = to_string(socket_.remote_endpoint(gone));
  }

  void read_some(char* data, std::size_t size, Transferred done) override {
    if (chosen_) return chosen_->read_some(data, size, std::move(done));
    socket_.async_receive(boost::asio::buffer(data, 1), tcp::socket::message_peek,
                          [this, data, size, done = std::move(done)](error_code error, std::size_t) mutable {
                            if (!error && !socket_.is_open()) error = boost::asio::error::operation_aborted;
                            if (error) return done(error, 0);
                            choose(*data);
                            chosen_->read_some(data, size, std::move(done));
                            if (auto waiting = std::exchange(waiting_, nullptr))
                              chosen_->write(std::exchange(buffers_, {}), std::move(waiting));
                          });
  }
  void write(const std::vector<boost::asio::const_buffer>& buffers, Transferred done) override {
    if (chosen_) return chosen_->write(buffers, std::move(done));
    buffers_ = buffers;
    waiting_ = std::move(done);
  }
  void close() override {
    if (chosen_) return chosen_->close();
    error_code ignored;
    socket_.close(ignored);
    waiting_ = nullptr;
  }
  [[nodiscard]] const std::string& remote() const override { return remote_; }
  [[nodiscard]] std::string reason(const error_code& error) const override {
    return chosen_ ? chosen_->reason(error) : Stream::reason(error);
  }
  [[nodiscard]] std::optional<tls::ShownCertificate> certificate() const override {
    return chosen_ ? chosen_->certificate() : std::nullopt;
  }

 private:
  void choose(char first) {
    chosen_ =
        first == magic.front() ? plain_stream(std::move(socket_)) : tls_stream(std::move(socket_), context_);
  }

  tcp::socket socket_;
  std::shared_ptr<tls::Context> context_;
  std::string remote_;
  std::unique_ptr<Stream> chosen_;
  std::vector<boost::asio::const_buffer> buffers_;
  Transferred waiting_;
};

}  // namespace

std::unique_ptr<Stream> accepted_stream(tcp::socket socket, bool tls,
                                        const std::shared_ptr<tls::Context>& context) {
  if (context && context->settings().accepts_plain)
    return std::make_unique<UnifiedStream>(std::move(socket), context);
  return tls ? tls_stream(std::move(socket), context) : plain_stream(std::move(socket));
}

}  // namespace quorate::net
