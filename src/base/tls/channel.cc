#include "tls/channel.h"

#include <array>
#include <utility>

#include <boost/asio/error.hpp>
#include <boost/asio/ssl/error.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "tls/distinguished_name.h"

namespace quorate::tls {

namespace {
constexpr std::size_t record = 16U << 10U;  // as much as one holds (RFC 8446 §5.1)
}

void Channel::Free::operator()(SSL* connection) const { SSL_free(connection); }

Channel::Channel(Context& context, const std::string& host)
    : context_(context),
      rules_(context.hold_current()),
      connection_(SSL_new(rules_->native_handle())),
      in_(BIO_new(BIO_s_mem())),
      out_(BIO_new(BIO_s_mem())) {
  SSL_set_bio(connection_.get(), in_, out_);
  SSL_set_mode(connection_.get(), SSL_MODE_RELEASE_BUFFERS);
  if (context.side() == Side::server) {
    SSL_set_accept_state(connection_.get());
  } else {
    SSL_set_connect_state(connection_.get());
    context.expect_host(connection_.get(), host);
  }
}

Channel::~Channel() = default;

bool Channel::ready() const { return SSL_is_init_finished(connection_.get()) == 1; }

X509* Channel::verified_certificate() const {
  const bool checked = ready() && SSL_get_verify_mode(connection_.get()) != SSL_VERIFY_NONE &&
                       SSL_get_verify_result(connection_.get()) == X509_V_OK;
  return checked ? SSL_get0_peer_certificate(connection_.get()) : nullptr;
}

std::optional<ShownCertificate> Channel::certificate() const {
  X509* shown = verified_certificate();
  return shown == nullptr ? std::nullopt : std::optional(ShownCertificate(shown));
}

std::string Channel::certificate_name() const {
  const X509* certificate = verified_certificate();
  if (certificate == nullptr) return {};
  const X509_NAME* subject = X509_get_subject_name(certificate);
  int at = -1;  // of several the last counts
  for (int next = -1; (next = X509_NAME_get_index_by_NID(subject, NID_commonName, next)) >= 0;) at = next;
  if (at < 0) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  std::string name;
  if (size > 0) name.assign(reinterpret_cast<const char*>(text), static_cast<std::size_t>(size));
  OPENSSL_free(text);
  return name;
}

bool Channel::shake_hands() {
  const int done = SSL_do_handshake(connection_.get());
  if (done == 1 && !waiting_.empty()) send_now(std::exchange(waiting_, {}));
  return done == 1 || SSL_get_error(connection_.get(), done) == SSL_ERROR_WANT_READ;
}

void Channel::take_handshake(std::string_view cipher) {
  ERR_clear_error();
  BIO_write(in_, cipher.data(), static_cast<int>(cipher.size()));
  if (!shake_hands()) refused_ = ERR_get_error();
}

// A record at a time, so that the memory between does not grow with what arrives at once.
std::expected<void, std::string> Channel::receive(std::string_view cipher, std::string& plain) {
  if (refused_) return std::unexpected(failure(*refused_));
  ERR_clear_error();
  do {
    const auto piece = cipher.substr(0, record);
    cipher.remove_prefix(piece.size());
    BIO_write(in_, piece.data(), static_cast<int>(piece.size()));
    if (!ready() && !shake_hands()) return std::unexpected(failure(ERR_get_error()));
    if (!ready()) continue;
    if (auto taken = read(plain); !taken) return taken;
  } while (!cipher.empty());
  return {};
}

std::expected<void, std::string> Channel::read(std::string& plain) {
  std::array<char, record> piece;
  for (;;) {
    const int got = SSL_read(connection_.get(), piece.data(), piece.size());
    if (got <= 0) {
      const int why = SSL_get_error(connection_.get(), got);
      if (why == SSL_ERROR_WANT_READ) return {};
      return std::unexpected(why == SSL_ERROR_ZERO_RETURN ? hang_up() : failure(ERR_get_error()));
    }
    plain.append(piece.data(), static_cast<std::size_t>(got));
  }
}

void Channel::send(std::string_view plain) {
  if (!ready()) {
    waiting_.append(plain);
  } else if (!plain.empty()) {
    send_now(plain);
  }
}

// Into memory, which takes everything.
void Channel::send_now(std::string_view plain) {
  SSL_write(connection_.get(), plain.data(), static_cast<int>(plain.size()));
}

std::string Channel::peer_subject() const {
  const auto* shown = SSL_get0_peer_certificate(connection_.get());
  if (shown == nullptr) return {};
  return distinguished_name(X509_get_subject_name(shown));
}

std::string_view Channel::output() const {
  char* bytes = nullptr;
  const auto size = BIO_get_mem_data(out_, &bytes);
  return size <= 0 ? std::string_view() : std::string_view(bytes, static_cast<std::size_t>(size));
}

void Channel::output_taken() { BIO_reset(out_); }

std::string Channel::hang_up() const { return context_.explain(boost::asio::error::eof, connection_.get()); }

std::string Channel::failure(unsigned long error) const {
  const boost::system::error_code code(static_cast<int>(error), boost::asio::error::get_ssl_category());
  return context_.explain(code, connection_.get());
}

}  // namespace quorate::tls
