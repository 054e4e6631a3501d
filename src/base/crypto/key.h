// One Ed25519 key, by OpenSSL: a public one, or a private one with it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_pkey_st;

namespace quorate::crypto {

class Key {
 public:
  static constexpr std::size_t size = 32;  // of a seed, and of a public key

  // Nothing for bytes of another size.
  [[nodiscard]] static std::optional<Key> from_seed(std::string_view seed);
  [[nodiscard]] static std::optional<Key> from_public(std::string_view bytes);

  [[nodiscard]] const std::string& public_bytes() const { return public_; }
  [[nodiscard]] std::string sign(std::string_view text) const;  // empty without the private key
  [[nodiscard]] bool verify(std::string_view text, std::string_view signature) const;

 private:
  static std::optional<Key> adopt(evp_pkey_st* made, bool signs);

  std::shared_ptr<evp_pkey_st> key_;
  std::string public_;
  bool signs_ = false;
};

// From the kernel: a seed, or a number that is used once.
[[nodiscard]] std::string random_seed();

}  // namespace quorate::crypto
