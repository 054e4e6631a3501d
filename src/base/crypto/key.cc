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

// Some builds of libsodium check with the cofactor, and so take more than OpenSSL does. This signature of the
// empty text shows it: its R is off by a point of order two.
bool sodium_is_strict() {
  const std::string key = '\x58' + std::string(31, '\x66');
  const std::string signature = '\x95' + std::string(31, '\x99') +
                                std::string(
                                    "\xcb\x88\x09\x0f\xe1\x16\x30\x9d\xa7\x5e\x53\xb6\x28\xdf\xe8\xdc"
                                    "\x7b\xa2\x93\x64\xf7\x51\x0b\x2f\xbd\x78\x88\xbc\x09\x87\xc5\x01",
                                    Key::size);
  return crypto_sign_ed25519_verify_detached(in(signature), in(key), 0, in(key)) != 0;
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
  static const bool strict = sodium_is_strict();
  if (strict && crypto_sign_ed25519_verify_detached(in(signature), in(text), text.size(), in(public_)) == 0)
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
