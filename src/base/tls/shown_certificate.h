// A certificate that the other side of a connection has shown, and that the handshake has verified. The
// handshake only proves that the CA signed it. These questions tell whose it is.
#pragma once

#include <expected>
#include <memory>
#include <set>
#include <string>

#include <openssl/types.h>

namespace quorate::tls {

class ShownCertificate {
 public:
  explicit ShownCertificate(X509* certificate);  // takes a reference of its own

  // Whether its subjectAltName has this name or IP address.
  [[nodiscard]] bool is_valid_for(const std::string& host) const;
  // False if its extendedKeyUsage rules out a TLS server, as in a certificate that was made for a client.
  [[nodiscard]] bool fits_a_server() const;
  [[nodiscard]] std::string common_name() const;
  // In upper-case hexadecimal, without leading zeroes.
  [[nodiscard]] std::string serial() const;
  // "SERIAL@HASH", with the hash of the issuer's name. Two CAs may use the same serial number.
  [[nodiscard]] std::string serial_at_issuer() const;

 private:
  std::shared_ptr<X509> certificate_;
};

// The certificates that the revocation lists in this file name, each as serial_at_issuer() has it.
[[nodiscard]] std::expected<std::set<std::string>, std::string> revoked_in(const std::string& file);

}  // namespace quorate::tls
