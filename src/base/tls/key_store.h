// Java's key stores, JKS and PKCS12, and keys that a password protects. All is done in memory.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "tls/files.h"

namespace quorate::tls {

struct KeyStore {
  std::vector<Key> keys;
  std::vector<Certificate> shown;    // of the keys, with their chains
  std::vector<Certificate> trusted;  // entries of their own
  bool has_locked_keys = false;      // whose password is not the store's
};

enum class StoreTrouble { password, damaged, jceks, cipher };

[[nodiscard]] bool is_key_store(std::string_view bytes);
// `password` is UTF-8.
[[nodiscard]] std::expected<KeyStore, StoreTrouble> open_key_store(std::string_view bytes,
                                                                   const std::string& password);
// An EncryptedPrivateKeyInfo of PKCS #8.
[[nodiscard]] std::expected<Key, StoreTrouble> unlock_key(const X509_SIG& locked,
                                                          const std::string& password);

}  // namespace quorate::tls
