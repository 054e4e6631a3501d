// A stream over a tls::Channel, whose handshake is computed beside the reactor.
#include <algorithm>
#include <array>
#include <deque>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include <boost/asio/post.hpp>

#include "net/stream.h"
#include "tls/aside.h"

namespace quorate::net {
namespace {

using boost::asio::const_buffer;
using boost::system::error_code;

// Operations under way keep it alive: the channel has things to say that nobody asked for.
class TlsLink final : public std::enable_shared_from_this<TlsLink> {
 public:
  TlsLink(boost::asio::ip::tcp::socket socket, std::shared_ptr<tls::Context> context, const std::string& host)
      : io_(tls::context_of(socket)),
        below_(plain_stream(std::move(socket))),
        context_(std::move(context)),
        channel_(std::make_shared<tls::Channel>(*context_, host)) {}

  // A read travels with the operations that serve it. So it is dropped with them, and what it holds is too.
  struct Read {
    std::span<char> into;
    Transferred done;
  };

  void read(Read read) {
    if (taken_ < plain_.size() || error_) {
      return boost::asio::post(io_, [hold = Hold(*this), read = std::move(read)]() mutable {
        hold.completed()->deliver(std::move(read));
      });
    }
    const bool begins = !std::exchange(begun_, true) && context_->side() == tls::Side::client;
    begins ? received({}, std::move(read)) : read_below(std::move(read));
  }

  void write(const std::vector<const_buffer>& buffers, Transferred done) {
    unsent_.assign(buffers.begin(), buffers.end());
    written_ = 0;
    writer_ = std::move(done);
    send_next();
  }

  // A writer that waits for the handshake hears nothing: whoever closes a stream asks no more of it.
  void close() {
    closed_ = true;
    below_->close();
    if (!ready_) writer_ = nullptr;
  }

  [[nodiscard]] const std::string& remote() const { return below_->remote(); }
  [[nodiscard]] std::optional<tls::ShownCertificate> certificate() const {
    return ready_ ? channel_->certificate() : std::nullopt;
  }
  [[nodiscard]] std::string reason(const error_code& error) const {
    if (!why_.empty()) return why_;
    return error == boost::asio::error::eof ? hung_up : error.message();
  }

 private:
  // How an operation holds the link. A writer that waits in the link holds the link's owner. So where the
  // reactor ends and drops the operation that the writer waits for, the writer must go too.
  class Hold {
   public:
    explicit Hold(TlsLink& link) : link_(link.shared_from_this()) {}
    Hold(Hold&&) noexcept = default;
    Hold(const Hold&) = delete;
    Hold& operator=(Hold&&) = delete;
    Hold& operator=(const Hold&) = delete;
    ~Hold() {
      if (link_) std::ignore = std::exchange(link_->writer_, nullptr);
    }

    [[nodiscard]] std::shared_ptr<TlsLink> completed() { return std::move(link_); }

   private:
    std::shared_ptr<TlsLink> link_;
  };

  void read_below(Read read) {
    below_->read_some(
        cipher_.data(), cipher_.size(),
        [hold = Hold(*this), read = std::move(read)](error_code error, std::size_t size) mutable {
          const auto self = hold.completed();
          if (!error) return self->received({self->cipher_.data(), size}, std::move(read));
          if (error == boost::asio::error::eof) self->why_ = self->channel_->hang_up();
          self->error_ = error;
          self->deliver(std::move(read));
        });
  }

  void received(std::string_view cipher, Read read) {
    if (ready_) return decrypt(cipher, std::move(read));
    aside_ = true;
    tls::shake_hands_aside(io_, tls::Whose::peers, channel_, cipher,
                           [hold = Hold(*this), read = std::move(read)]() mutable {
                             const auto self = hold.completed();
                             self->aside_ = false;
                             self->decrypt({}, std::move(read));
                           });
  }

  void decrypt(std::string_view cipher, Read read) {
    plain_.clear();
    taken_ = 0;
    if (closed_) {
      error_ = boost::asio::error::operation_aborted;
      return deliver(std::move(read));
    }
    if (auto taken = channel_->receive(cipher, plain_); !taken) {
      why_ = std::move(taken.error());
      error_ = make_error_code(boost::system::errc::protocol_error);
    }
    ready_ = ready_ || channel_->ready();
    send_next();
    plain_.empty() && !error_ ? read_below(std::move(read)) : deliver(std::move(read));
  }

  void deliver(Read read) {
    const std::size_t size = plain_.copy(read.into.data(), read.into.size(), taken_);
    taken_ += size;
    read.done(size == 0 ? error_ : error_code(), size);
  }

  // A portion at a time, so that a large frame is not held twice. Small buffers share a record.
  void encrypt() {
    constexpr std::size_t portion = 256U << 10U;
    std::string plain;
    while (!unsent_.empty() && plain.size() < portion) {
      const std::size_t size = std::min(unsent_.front().size(), portion - plain.size());
      plain.append(static_cast<const char*>(unsent_.front().data()), size);
      if ((unsent_.front() += size).size() == 0) unsent_.pop_front();
    }
    written_ += plain.size();
    channel_->send(plain);
  }

  void send_next() {
    if (sending_ || aside_) return;
    Transferred writer = ready_ ? std::exchange(writer_, nullptr) : nullptr;
    if (writer) encrypt();
    if (!writer && channel_->output().empty()) return;
    sending_ = channel_->output();
    channel_->output_taken();
    below_->write({boost::asio::buffer(*sending_)},
                  [hold = Hold(*this), writer = std::move(writer)](error_code error, std::size_t) mutable {
                    const auto self = hold.completed();
                    self->sending_.reset();
                    if (writer && (error || self->unsent_.empty())) {
                      writer(error, self->written_);
                    } else if (writer) {
                      self->writer_ = std::move(writer);
                    }
                    self->send_next();
                  });
  }

  boost::asio::io_context& io_;
  std::unique_ptr<Stream> below_;
  std::shared_ptr<tls::Context> context_;
  std::shared_ptr<tls::Channel> channel_;
  bool begun_ = false;
  bool aside_ = false;  // another thread has the channel
  bool ready_ = false;
  bool closed_ = false;

  std::array<char, 32U << 10U> cipher_;
  std::string plain_;
  std::size_t taken_ = 0;  // of that
  error_code error_;       // which the reader gets behind all that is plain
  std::string why_;

  std::deque<const_buffer> unsent_;
  std::size_t written_ = 0;
  Transferred writer_;  // while it waits for the handshake, or behind what the channel had to say
  std::optional<std::string> sending_;
};

class TlsStream final : public Stream {
 public:
  explicit TlsStream(std::shared_ptr<TlsLink> link) : link_(std::move(link)) {}
  ~TlsStream() override { link_->close(); }
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  void read_some(char* data, std::size_t size, Transferred done) override {
    link_->read({{data, size}, std::move(done)});
  }
  void write(const std::vector<const_buffer>& buffers, Transferred done) override {
    link_->write(buffers, std::move(done));
  }
  void close() override { link_->close(); }
  [[nodiscard]] const std::string& remote() const override { return link_->remote(); }
  [[nodiscard]] std::string reason(const error_code& error) const override { return link_->reason(error); }
  [[nodiscard]] std::optional<tls::ShownCertificate> certificate() const override {
    return link_->certificate();
  }

 private:
  std::shared_ptr<TlsLink> link_;
};

}  // namespace

std::unique_ptr<Stream> tls_stream(boost::asio::ip::tcp::socket socket, std::shared_ptr<tls::Context> context,
                                   const std::string& host) {
  return std::make_unique<TlsStream>(std::make_shared<TlsLink>(std::move(socket), std::move(context), host));
}

}  // namespace quorate::net
