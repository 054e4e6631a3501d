#include "tls/shown_certificate.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/x509v3.h>

#include "tls/files.h"

namespace quorate::tls {
namespace {

std::string serial_text(const ASN1_INTEGER* serial) {
  const std::unique_ptr<BIGNUM, Release<&BN_free>> number(ASN1_INTEGER_to_BN(serial, nullptr));
  char* digits = number ? BN_bn2hex(number.get()) : nullptr;
  std::string text = digits != nullptr ? digits : "0";
  OPENSSL_free(digits);
  return text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
}

std::string serial_text(const ASN1_INTEGER* serial, const X509_NAME* issuer) {
  return fmt::format("{}@{:08x}", serial_text(serial), X509_NAME_hash_ex(issuer, nullptr, nullptr, nullptr));
}

}  // namespace

ShownCertificate::ShownCertificate(X509* certificate) : certificate_(certificate, &X509_free) {
  X509_up_ref(certificate);
}

bool ShownCertificate::is_valid_for(const std::string& host) const {
  // OpenSSL takes a name that begins with a dot for any name below it.
  if (host.empty() || host.starts_with('.')) return false;
  return X509_check_host(certificate_.get(), host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                         nullptr) == 1 ||
         X509_check_ip_asc(certificate_.get(), host.c_str(), 0) == 1;
}

bool ShownCertificate::fits_a_server() const {
  return X509_check_purpose(certificate_.get(), X509_PURPOSE_SSL_SERVER, 0) == 1;
}

std::string ShownCertificate::common_name() const {
  char name[256] = {};
  const int size =
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate_.get()), NID_commonName, name, sizeof name);
  return size < 0 ? std::string() : std::string(name, static_cast<std::size_t>(size));
}

std::string ShownCertificate::serial() const {
  return serial_text(X509_get0_serialNumber(certificate_.get()));
}

std::string ShownCertificate::serial_at_issuer() const {
  return serial_text(X509_get0_serialNumber(certificate_.get()), X509_get_issuer_name(certificate_.get()));
}

std::expected<std::set<std::string>, std::string> revoked_in(const std::string& file) {
  const auto lists = read_revocation_lists(file);
  if (!lists) return std::unexpected(lists.error());
  std::set<std::string> revoked;
  for (const RevocationList& list : *lists) {
    const auto* entries = X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      revoked.insert(serial_text(X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i)),
                                 X509_CRL_get_issuer(list.get())));
    }
  }
  return revoked;
}

}  // namespace quorate::tls
