#include "tls/old_ciphers.h"

#include <algorithm>
#include <array>

#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <openssl/rc2.h>

namespace quorate::tls {
namespace {

using Decrypted = std::expected<std::string, StoreTrouble>;
using Salted = std::unique_ptr<PBEPARAM, Release<&PBEPARAM_free>>;

constexpr std::size_t old_block = 8;  // of RC2 and DES
constexpr std::size_t sha1_size = 20;

unsigned char* octets(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }
const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string hash_of(const EVP_MD* kind, std::string_view text) {
  std::string hash(static_cast<std::size_t>(EVP_MD_get_size(kind)), '\0');
  EVP_Digest(text.data(), text.size(), octets(hash), nullptr, kind, nullptr);
  return hash;
}

Decrypted without_padding(std::string plain) {
  const std::size_t padding = static_cast<unsigned char>(plain.back());
  if (padding == 0 || padding > std::min(old_block, plain.size()))
    return std::unexpected(StoreTrouble::password);
  plain.erase(plain.size() - padding);
  return plain;
}

// RFC 7292, appendix B. Java up to 11 encrypts the certificates of a store so.
Decrypted decrypt_rc2(const PBEPARAM& salted, int key_size, std::string_view cipher,
                      const std::string& password) {
  const auto derive = [&](int purpose, int size) {
    std::string bytes(static_cast<std::size_t>(size), '\0');
    PKCS12_key_gen_utf8(password.data(), static_cast<int>(password.size()), salted.salt->data,
                        salted.salt->length, purpose, static_cast<int>(ASN1_INTEGER_get(salted.iter)), size,
                        octets(bytes), EVP_sha1());
    return bytes;
  };
  std::string secret = derive(PKCS12_KEY_ID, key_size);
  std::string vector = derive(PKCS12_IV_ID, old_block);
  std::string plain(cipher.size(), '\0');
  RC2_KEY key;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  RC2_set_key(&key, key_size, octets(secret), key_size * 8);
  RC2_cbc_encrypt(octets(cipher), octets(plain), static_cast<long>(cipher.size()), &key, octets(vector),
                  RC2_DECRYPT);
#pragma GCC diagnostic pop
  return without_padding(std::move(plain));
}

// RFC 8018, PBES1: what `openssl pkcs8 -topk8` wrote up to 1.0. Triple DES with one key three times is DES.
Decrypted decrypt_des(const PBEPARAM& salted, const EVP_MD* kind, std::string_view cipher,
                      const std::string& password) {
  std::string hash = password + std::string(salted.salt->data, salted.salt->data + salted.salt->length);
  for (long left = std::max(1L, ASN1_INTEGER_get(salted.iter)); left > 0; --left) hash = hash_of(kind, hash);
  const std::string single = hash.substr(0, old_block);
  std::string key = single + single + single;
  std::string plain(cipher.size() + old_block, '\0');
  const std::unique_ptr<EVP_CIPHER_CTX, Release<&EVP_CIPHER_CTX_free>> state(EVP_CIPHER_CTX_new());
  int size = 0;
  if (EVP_DecryptInit(state.get(), EVP_des_ede3_cbc(), octets(key), octets(hash) + old_block) != 1 ||
      EVP_CIPHER_CTX_set_padding(state.get(), 0) != 1 ||
      EVP_DecryptUpdate(state.get(), octets(plain), &size, octets(cipher), static_cast<int>(cipher.size())) !=
          1)
    return std::unexpected(StoreTrouble::cipher);
  plain.resize(cipher.size());
  return without_padding(std::move(plain));
}

// Sun's own: salt, the key under a stream of hashes, and a hash of the key.
Decrypted decrypt_jks(std::string_view cipher, const std::string& password) {
  if (cipher.size() < 2 * sha1_size) return std::unexpected(StoreTrouble::damaged);
  std::string stream(cipher.substr(0, sha1_size));
  std::string plain(cipher.substr(sha1_size, cipher.size() - 2 * sha1_size));
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % sha1_size == 0) stream = jks_hash(password, stream);
    plain[i] = static_cast<char>(plain[i] ^ stream[i % sha1_size]);
  }
  if (!cipher.ends_with(jks_hash(password, plain))) return std::unexpected(StoreTrouble::password);
  return plain;
}

Decrypted decrypt_by_library(const X509_ALGOR& scheme, std::string_view cipher, const std::string& password) {
  unsigned char* bytes = nullptr;
  int size = 0;
  ERR_clear_error();
  if (PKCS12_pbe_crypt(&scheme, password.data(), static_cast<int>(password.size()), octets(cipher),
                       static_cast<int>(cipher.size()), &bytes, &size, 0) == nullptr) {
    const bool began = ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_PKCS12_CIPHERFINAL_ERROR;
    return std::unexpected(began ? StoreTrouble::password : StoreTrouble::cipher);
  }
  std::string plain(bytes, bytes + size);
  OPENSSL_clear_free(bytes, static_cast<std::size_t>(size));
  return plain;
}

template <class T, void (*release)(T*)>
std::unique_ptr<T, Release<release>> parameters_of(const X509_ALGOR& scheme, const ASN1_ITEM* item) {
  return std::unique_ptr<T, Release<release>>(
      static_cast<T*>(ASN1_TYPE_unpack_sequence(item, scheme.parameter)));
}

// OpenSSL itself bounds what scrypt may take.
bool ends_soon(const X509_ALGOR& scheme) {
  if (OBJ_obj2nid(scheme.algorithm) != NID_pbes2) {
    const auto salted = parameters_of<PBEPARAM, &PBEPARAM_free>(scheme, ASN1_ITEM_rptr(PBEPARAM));
    return !salted || few_enough(salted->iter);
  }
  const auto parts = parameters_of<PBE2PARAM, &PBE2PARAM_free>(scheme, ASN1_ITEM_rptr(PBE2PARAM));
  if (!parts || OBJ_obj2nid(parts->keyfunc->algorithm) != NID_id_pbkdf2) return true;
  const auto derived =
      parameters_of<PBKDF2PARAM, &PBKDF2PARAM_free>(*parts->keyfunc, ASN1_ITEM_rptr(PBKDF2PARAM));
  return !derived || few_enough(derived->iter);
}

bool is_of_jks(const X509_ALGOR& scheme) {
  std::array<char, 64> number{};
  OBJ_obj2txt(number.data(), number.size(), scheme.algorithm, 1);
  return std::string_view(number.data()) == "1.3.6.1.4.1.42.2.17.1.1";
}

}  // namespace

bool few_enough(const ASN1_INTEGER* iterations) {
  constexpr long most = 5'000'000;
  const long count = iterations == nullptr ? 1 : ASN1_INTEGER_get(iterations);
  return count >= 0 && count <= most;
}

Decrypted decrypt(const X509_ALGOR& scheme, std::string_view cipher, const std::string& password) {
  if (is_of_jks(scheme)) return decrypt_jks(cipher, password);
  if (!ends_soon(scheme)) return std::unexpected(StoreTrouble::damaged);
  const int kind = OBJ_obj2nid(scheme.algorithm);
  const bool rc2 = kind == NID_pbe_WithSHA1And40BitRC2_CBC || kind == NID_pbe_WithSHA1And128BitRC2_CBC;
  const bool des = kind == NID_pbeWithMD5AndDES_CBC || kind == NID_pbeWithSHA1AndDES_CBC;
  if (!rc2 && !des) return decrypt_by_library(scheme, cipher, password);
  const Salted salted(
      static_cast<PBEPARAM*>(ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), scheme.parameter)));
  if (!salted || cipher.empty() || cipher.size() % old_block != 0)
    return std::unexpected(StoreTrouble::damaged);
  if (rc2) return decrypt_rc2(*salted, kind == NID_pbe_WithSHA1And40BitRC2_CBC ? 5 : 16, cipher, password);
  return decrypt_des(*salted, kind == NID_pbeWithMD5AndDES_CBC ? EVP_md5() : EVP_sha1(), cipher, password);
}

std::string jks_hash(const std::string& password, std::string_view first, std::string_view second) {
  int size = 0;
  unsigned char* wide = OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  std::string all = wide == nullptr ? std::string() : std::string(wide, wide + size - 2);  // less its zeroes
  OPENSSL_free(wide);
  return hash_of(EVP_sha1(), all.append(first).append(second));
}

}  // namespace quorate::tls
