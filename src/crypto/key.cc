#include "crypto/key.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <stdexcept>
#include <system_error>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <unistd.h>

namespace quorate::crypto {
namespace {

using Context = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;

constexpr std::size_t signature_bytes = 64;

const unsigned char* in(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }
unsigned char* out(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// TLS on the same thread would take an error that is left over for its own.
bool worked(bool well) {
  if (!well) ERR_clear_error();
  return well;
}

}  // namespace

std::optional<Key> Key::adopt(evp_pkey_st* made, bool signs) {
  if (sodium_init() < 0) throw std::runtime_error("libsodium can not be initialised");
  Key key;
  key.signs_ = signs;
  key.key_.reset(made, EVP_PKEY_free);
  key.public_.resize(size);
  std::size_t length = size;
  if (!worked(made != nullptr && EVP_PKEY_get_raw_public_key(made, out(key.public_), &length) == 1))
    return std::nullopt;
  return key;
}

std::optional<Key> Key::from_seed(std::string_view seed) {
  if (seed.size() != size) return std::nullopt;
  return adopt(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, in(seed), size), true);
}

std::optional<Key> Key::from_public(std::string_view bytes) {
  if (bytes.size() != size) return std::nullopt;
  return adopt(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, in(bytes), size), false);
}

// libsodium signs and verifies in less than half of OpenSSL's time.
std::string Key::sign(std::string_view text) const {
  if (!signs_) return {};
  std::string signature(signature_bytes, '\0');
  std::array<unsigned char, crypto_sign_ed25519_SECRETKEYBYTES> secret{};  // the seed, and the public key
  std::ranges::copy(public_, secret.begin() + size);
  std::size_t length = size;
  const bool made =
      EVP_PKEY_get_raw_private_key(key_.get(), secret.data(), &length) == 1 &&
      crypto_sign_ed25519_detached(out(signature), nullptr, in(text), text.size(), secret.data()) == 0;
  sodium_memzero(secret.data(), secret.size());
  return worked(made) ? signature : std::string();
}

bool Key::verify(std::string_view text, std::string_view signature) const {
  if (signature.size() != signature_bytes) return false;
  if (crypto_sign_ed25519_verify_detached(in(signature), in(text), text.size(), in(public_)) == 0)
    return true;
  // OpenSSL also takes points of small order. Members of all releases must judge a signature alike.
  const Context context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  return worked(EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1 &&
                EVP_DigestVerify(context.get(), in(signature), signature.size(), in(text), text.size()) == 1);
}

std::string random_seed() {
  std::string seed(Key::size, '\0');
  if (::getentropy(seed.data(), seed.size()) != 0)
    throw std::system_error(errno, std::generic_category(), "the kernel gives no random bytes");
  return seed;
}

}  // namespace quorate::crypto
