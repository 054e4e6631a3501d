// Decrypts what a password protects, also under the ciphers that Java and OpenSSL wrote for decades. OpenSSL
// 3 keeps those in a module, which a static program can not load.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "tls/key_store.h"

namespace quorate::tls {

[[nodiscard]] std::expected<std::string, StoreTrouble> decrypt(const X509_ALGOR& scheme,
                                                               std::string_view cipher,
                                                               const std::string& password);

// For JKS, which hashes the password as UTF-16.
[[nodiscard]] std::string jks_hash(const std::string& password, std::string_view first,
                                   std::string_view second = {});

// Java's bound. Stores are read again on the reactor, which a damaged count must not hold for hours.
[[nodiscard]] bool few_enough(const ASN1_INTEGER* iterations);

}  // namespace quorate::tls
