// TLS above a plain transport: it has no socket, buffer or waiting of its own.
#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "http/transport.h"
#include "tls/aside.h"

namespace quorate::http {
namespace {

constexpr std::size_t record = 16U << 10U;
// TLS begins so (RFC 8446 §5.1). HTTP and words begin with a letter, and no first frame has 369 MB.
constexpr char handshake_record = 0x16;

// Asynchronous operations keep it alive, and with it the transport below.
class Layer final : public Transport::Observer {
 public:
  Layer(Tcp::socket socket, Observer& above, tls::Context& context, bool or_plain, Share* share)
      : io_(tls::context_of(socket)),
        context_(context),
        or_plain_(or_plain),
        above_(&above),
        below_(make_plain_transport(std::move(socket), *this, share)) {}

  void received(std::string_view cipher) override {
    if (above_ == nullptr) return;
    const auto keep = above_->shared_from_this();
    if (!std::exchange(heard_, true) && (!or_plain_ || cipher.starts_with(handshake_record)))
      begin_handshake();
    if (!channel_) return above_->received(cipher);
    if (shaking_ && speaks_http(cipher)) return advise();
    if (!shaking_) return decrypt(cipher);
    below_->pause_reading();
    tls::shake_hands_aside(io_, tls::Whose::clients, channel_, cipher, [this, alive = shared_from_this()] {
      if (above_ == nullptr) return;
      below_->resume_reading();
      decrypt({});
    });
  }
  void drained() override {
    if (above_ != nullptr) above_->drained();
  }
  void lost() override {
    if (above_ != nullptr) above_->lost();
  }

  bool write(std::string_view plain) {
    if (!channel_) return below_->write(plain);  // nothing is written before the client has spoken
    if (!shaken_) return true;                   // nor before its handshake is over
    for (; !plain.empty(); plain.remove_prefix(std::min(plain.size(), record))) {
      channel_->send(plain.substr(0, record));
      flush(*channel_);
    }
    return !below_->blocked();
  }
  void close() {
    end_handshake(false);
    above_ = nullptr;
    below_->close();
  }
  [[nodiscard]] Transport& below() const { return *below_; }
  [[nodiscard]] bool secure() const { return channel_ != nullptr; }
  [[nodiscard]] std::string subject() const { return shaken_ ? channel_->peer_subject() : std::string(); }
  [[nodiscard]] std::string_view certificate_name() {
    if (!shaken_) return {};
    if (!certificate_name_) certificate_name_ = channel_->certificate_name();
    return *certificate_name_;
  }

 private:
  void decrypt(std::string_view cipher) {
    const auto keep = above_->shared_from_this();
    std::string plain;
    const auto taken = channel_->receive(cipher, plain);
    flush(*channel_);
    if (channel_->ready()) end_handshake(true);
    if (!plain.empty()) above_->received(plain);
    if (taken || above_ == nullptr) return;
    if (shaking_) context_.report(below_->remote(), taken.error());
    above_->lost();
  }
  void begin_handshake() {
    channel_ = std::make_shared<tls::Channel>(context_);
    shaking_ = true;
    ++context_.handshakes.under_way;
  }
  void end_handshake(bool well) {
    if (!std::exchange(shaking_, false)) return;
    --context_.handshakes.under_way;
    shaken_ = well;
    if (!well) ++context_.handshakes.failed;
  }
  void flush(tls::Channel& channel) {
    if (const auto cipher = channel.output(); !cipher.empty()) below_->write(cipher);
    channel.output_taken();
  }

  static bool speaks_http(std::string_view first) {
    static constexpr std::array<std::string_view, 6> methods = {"GET ", "HEAD",    "POST",
                                                                "PUT ", "OPTIONS", "DELETE"};
    return std::ranges::any_of(methods, [&](std::string_view method) { return first.starts_with(method); });
  }
  // A browser, or curl, shows what a server says before it closes.
  void advise() {
    context_.report(below_->remote(), tls::plain_text_words);
    below_->write(
        "HTTP/1.0 400 Bad Request\r\ncontent-type: text/plain\r\n\r\nThis port speaks TLS: use https.\n");
    above_->lost();
  }

  boost::asio::io_context& io_;
  tls::Context& context_;
  const bool or_plain_;
  bool heard_ = false;
  bool shaking_ = false;
  bool shaken_ = false;                    // until then another thread may have the channel
  std::shared_ptr<tls::Channel> channel_;  // null: plain text, or nothing was heard yet
  Observer* above_;
  std::unique_ptr<Transport> below_;
  std::optional<std::string> certificate_name_;  // once it was asked for, which requests do
};

class TlsTransport final : public Transport {
 public:
  explicit TlsTransport(std::shared_ptr<Layer> layer) : layer_(std::move(layer)) {}
  ~TlsTransport() override { layer_->close(); }
  TlsTransport(const TlsTransport&) = delete;
  TlsTransport& operator=(const TlsTransport&) = delete;

  void start() override { layer_->below().start(); }
  bool write(std::string_view data) override { return layer_->write(data); }
  [[nodiscard]] bool blocked() const override { return layer_->below().blocked(); }
  [[nodiscard]] std::size_t unsent() const override { return layer_->below().unsent(); }
  void pause_reading() override { layer_->below().pause_reading(); }
  void resume_reading() override { layer_->below().resume_reading(); }
  void close() override { layer_->close(); }
  [[nodiscard]] std::string remote() const override { return layer_->below().remote(); }
  [[nodiscard]] bool secure() const override { return layer_->secure(); }
  [[nodiscard]] std::string subject() const override { return layer_->subject(); }
  [[nodiscard]] std::string_view certificate_name() const override { return layer_->certificate_name(); }

 private:
  std::shared_ptr<Layer> layer_;
};

}  // namespace

std::unique_ptr<Transport> make_tls_transport(Tcp::socket socket, Transport::Observer& observer,
                                              tls::Context& context, bool or_plain, Share* share) {
  return std::make_unique<TlsTransport>(
      std::make_shared<Layer>(std::move(socket), observer, context, or_plain, share));
}

}  // namespace quorate::http
