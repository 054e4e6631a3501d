// Certificates, keys and lists of revoked certificates as people keep them: PEM or DER, with the line ends
// and marks of any editor, with text around the blocks, several in a file and in any order. Or in a key
// store.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "tls/password.h"

namespace quorate::tls {

template <auto release>
struct Release {
  template <class T>
  void operator()(T* what) const {
    release(what);
  }
};
using Certificate = std::unique_ptr<X509, Release<&X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, Release<&EVP_PKEY_free>>;
using RevocationList = std::unique_ptr<X509_CRL, Release<&X509_CRL_free>>;

// At least one. The error begins with the file's name, and says what is wrong with it.
[[nodiscard]] std::expected<std::vector<Certificate>, std::string> read_certificates(const std::string& file);
[[nodiscard]] std::expected<std::vector<RevocationList>, std::string> read_revocation_lists(
    const std::string& file);

struct OwnCertificate {
  Certificate certificate;
  Key key;
  std::vector<Certificate> chain;  // from its issuer upwards
  bool fit = true;                 // it is valid now, and for a server
};
// The certificate and the key of the two files that belong together. The error may be of the one or of the
// other.
struct FileError {
  bool of_key = false;
  std::string words;
};
[[nodiscard]] std::expected<OwnCertificate, FileError> read_own_certificate(const std::string& certificates,
                                                                            const std::string& keys);

// Likewise, where the two may be one key store, and keys may be encrypted. All pairs, the one to prefer
// first.
[[nodiscard]] std::expected<std::vector<OwnCertificate>, FileError> read_own_certificates(
    const std::string& certificates, const std::string& keys, const Password& password);
// Puts first what fits that end of a connection. Pairs are read for the end that accepts.
void prefer(std::vector<OwnCertificate>& pairs, bool to_dial);
// The certificates of the file. Of a key store, only those that are entries of their own.
[[nodiscard]] std::expected<std::vector<Certificate>, std::string> read_trusted(const std::string& file,
                                                                                const Password& password);

}  // namespace quorate::tls
