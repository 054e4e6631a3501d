#include "etcd/api/jwt.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "etcd/api/json_request.h"

namespace quorate::api::etcd {

namespace {

using Key = std::shared_ptr<EVP_PKEY>;

struct SignMethod {
  std::string_view name;
  const EVP_MD* (*hash)();
  int key;                     // of this type
  std::size_t half = 0;        // of an elliptic curve's signature: bytes of each of its two numbers
  bool probabilistic = false;  // RSASSA-PSS
};

constexpr std::array<SignMethod, 13> sign_methods = {
    SignMethod{"HS256", &EVP_sha256, EVP_PKEY_HMAC},
    {"HS384", &EVP_sha384, EVP_PKEY_HMAC},
    {"HS512", &EVP_sha512, EVP_PKEY_HMAC},
    {"RS256", &EVP_sha256, EVP_PKEY_RSA},
    {"RS384", &EVP_sha384, EVP_PKEY_RSA},
    {"RS512", &EVP_sha512, EVP_PKEY_RSA},
    {"PS256", &EVP_sha256, EVP_PKEY_RSA, 0, true},
    {"PS384", &EVP_sha384, EVP_PKEY_RSA, 0, true},
    {"PS512", &EVP_sha512, EVP_PKEY_RSA, 0, true},
    {"ES256", &EVP_sha256, EVP_PKEY_EC, 32},
    {"ES384", &EVP_sha384, EVP_PKEY_EC, 48},
    {"ES512", &EVP_sha512, EVP_PKEY_EC, 66},
    {"EdDSA", nullptr, EVP_PKEY_ED25519},
};

std::string to_base64url(std::string_view bytes) {
  static constexpr char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string out;
  std::uint32_t bits = 0;
  unsigned have = 0;
  for (const char c : bytes) {
    bits = bits << 8U | static_cast<unsigned char>(c);
    for (have += 8; have >= 6; have -= 6) out += digits[bits >> (have - 6) & 63U];
  }
  if (have != 0) out += digits[bits << (6 - have) & 63U];
  return out;
}

std::expected<std::string, std::string> file_content(const std::string& name) {
  std::ifstream file(name, std::ios::binary);
  std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  if (!file.good() && !file.eof()) return std::unexpected(name + ": can not be read");
  if (text.empty()) return std::unexpected(name + ": is empty");
  return text;
}

Key take_key(EVP_PKEY* key) { return {key, &EVP_PKEY_free}; }

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
Bio reader_of(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free};
}

// A public key, or a certificate that has one.
Key public_key_of(const std::string& pem) {
  if (EVP_PKEY* key = PEM_read_bio_PUBKEY(reader_of(pem).get(), nullptr, nullptr, nullptr))
    return take_key(key);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr), &X509_free);
  return certificate ? take_key(X509_get_pubkey(certificate.get())) : nullptr;
}

class SecretJwt final : public Jwt {
 public:
  SecretJwt(const SignMethod& method, std::chrono::seconds ttl, std::string secret)
      : Jwt(std::string(method.name), ttl), hash_(method.hash()), secret_(std::move(secret)) {}

 protected:
  [[nodiscard]] std::optional<std::string> seal(std::string_view text) const override {
    std::array<unsigned char, EVP_MAX_MD_SIZE> code{};
    unsigned size = 0;
    HMAC(hash_, secret_.data(), static_cast<int>(secret_.size()),
         reinterpret_cast<const unsigned char*>(text.data()), text.size(), code.data(), &size);
    return std::string(reinterpret_cast<const char*>(code.data()), size);
  }
  [[nodiscard]] bool sealed(std::string_view text, std::string_view given) const override {
    const auto wanted = seal(text);
    return wanted && wanted->size() == given.size() &&
           CRYPTO_memcmp(wanted->data(), given.data(), given.size()) == 0;
  }

 private:
  const EVP_MD* hash_;
  std::string secret_;
};

class KeyJwt final : public Jwt {
 public:
  KeyJwt(const SignMethod& method, std::chrono::seconds ttl, Key key, bool may_sign)
      : Jwt(std::string(method.name), ttl), sign_method_(method), key_(std::move(key)), may_sign_(may_sign) {}

 protected:
  [[nodiscard]] std::optional<std::string> seal(std::string_view text) const override {
    const Context context = new_context();
    EVP_PKEY_CTX* detail = nullptr;
    std::size_t size = 0;
    const auto* data = reinterpret_cast<const unsigned char*>(text.data());
    const bool begun = may_sign_ &&
                       EVP_DigestSignInit(context.get(), &detail, hash(), nullptr, key_.get()) == 1 &&
                       pad(detail, RSA_PSS_SALTLEN_DIGEST) &&
                       EVP_DigestSign(context.get(), nullptr, &size, data, text.size()) == 1;
    std::string signature(size, '\0');
    if (!begun || EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                                 data, text.size()) != 1)
      return std::nullopt;
    signature.resize(size);
    return sign_method_.half != 0 ? plain(signature) : signature;
  }
  [[nodiscard]] bool sealed(std::string_view text, std::string_view given) const override {
    const std::string signature = sign_method_.half != 0 ? structured(given) : std::string(given);
    const Context context = new_context();
    EVP_PKEY_CTX* detail = nullptr;
    return !signature.empty() &&
           EVP_DigestVerifyInit(context.get(), &detail, hash(), nullptr, key_.get()) == 1 &&
           pad(detail, RSA_PSS_SALTLEN_AUTO) &&
           EVP_DigestVerify(context.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                            signature.size(), reinterpret_cast<const unsigned char*>(text.data()),
                            text.size()) == 1;
  }

 private:
  using Context = std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)>;
  static Context new_context() { return {EVP_MD_CTX_new(), &EVP_MD_CTX_free}; }
  [[nodiscard]] const EVP_MD* hash() const {
    return sign_method_.hash != nullptr ? sign_method_.hash() : nullptr;
  }
  [[nodiscard]] bool pad(EVP_PKEY_CTX* detail, int salt) const {
    return !sign_method_.probabilistic || (EVP_PKEY_CTX_set_rsa_padding(detail, RSA_PKCS1_PSS_PADDING) == 1 &&
                                           EVP_PKEY_CTX_set_rsa_pss_saltlen(detail, salt) == 1);
  }

  // An elliptic curve's signature is two numbers: one behind the other in a token (RFC 7518 §3.4), in ASN.1
  // for the library.
  using Pair = std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)>;
  [[nodiscard]] std::string plain(const std::string& structure) const {
    const auto* at = reinterpret_cast<const unsigned char*>(structure.data());
    const Pair pair(d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(structure.size())), &ECDSA_SIG_free);
    const int half = static_cast<int>(sign_method_.half);
    std::string out(2 * sign_method_.half, '\0');
    auto* to = reinterpret_cast<unsigned char*>(out.data());
    BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), to, half);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), to + half, half);
    return out;
  }
  [[nodiscard]] std::string structured(std::string_view numbers) const {
    if (numbers.size() != 2 * sign_method_.half) return {};
    const int half = static_cast<int>(sign_method_.half);
    const auto* from = reinterpret_cast<const unsigned char*>(numbers.data());
    const Pair pair(ECDSA_SIG_new(), &ECDSA_SIG_free);
    ECDSA_SIG_set0(pair.get(), BN_bin2bn(from, half, nullptr), BN_bin2bn(from + half, half, nullptr));
    unsigned char* structure = nullptr;
    const int size = i2d_ECDSA_SIG(pair.get(), &structure);
    std::string out;
    if (size > 0) out.assign(reinterpret_cast<const char*>(structure), static_cast<std::size_t>(size));
    OPENSSL_free(structure);
    return out;
  }

  const SignMethod& sign_method_;
  Key key_;
  bool may_sign_;
};

constexpr std::int64_t last_moment = std::int64_t{1} << 40U;  // far away, but safe to count in milliseconds

// A claim in seconds since 1970, which may have a fraction. Nothing if it is not a number.
std::optional<std::int64_t> moment(const boost::json::object& claims, std::string_view name,
                                   std::int64_t if_absent) {
  const auto* claim = claims.if_contains(name);
  if (claim == nullptr) return if_absent;
  if (!claim->is_number()) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp<double>(claim->to_number<double>(), 0, last_moment));
}

bool fits(const SignMethod& method, const EVP_PKEY* key) {
  if (EVP_PKEY_base_id(key) != method.key) return false;
  return method.half == 0 || (static_cast<std::size_t>(EVP_PKEY_bits(key)) + 7) / 8 == method.half;
}

}  // namespace

std::expected<std::shared_ptr<const Jwt>, std::string> Jwt::open(const Options& options) {
  const SignMethod* method = nullptr;
  for (const auto& each : sign_methods) {
    if (each.name == options.method) method = &each;
  }
  if (method == nullptr)
    return std::unexpected(
        "sign-method must be one of RS256, PS256, ES256, HS256, EdDSA, or with 384 or 512");
  std::string secret;
  if (!options.private_key.empty()) {
    auto text = file_content(options.private_key);
    if (!text) return std::unexpected(text.error());
    secret = std::move(*text);
  }
  if (method->key == EVP_PKEY_HMAC) {
    if (secret.empty()) return std::unexpected(options.method + " needs priv-key, a file with the secret");
    return std::make_shared<SecretJwt>(*method, options.ttl, std::move(secret));
  }
  Key signing;
  if (!secret.empty()) {
    signing = take_key(PEM_read_bio_PrivateKey(reader_of(secret).get(), nullptr, nullptr, nullptr));
    if (!signing) return std::unexpected(options.private_key + ": holds no private key (PEM)");
  }
  Key checking;
  if (!options.public_key.empty()) {
    const auto text = file_content(options.public_key);
    if (!text) return std::unexpected(text.error());
    checking = public_key_of(*text);
    if (!checking) return std::unexpected(options.public_key + ": holds no public key (PEM)");
  }
  if (!signing && !checking) return std::unexpected("needs priv-key or pub-key, or both");
  if (signing && checking && EVP_PKEY_eq(signing.get(), checking.get()) != 1)
    return std::unexpected(options.public_key + " is not the public key of " + options.private_key);
  const Key& key = signing ? signing : checking;
  if (!fits(*method, key.get()))
    return std::unexpected((signing ? options.private_key : options.public_key) + " is no key for " +
                           options.method);
  return std::make_shared<KeyJwt>(*method, options.ttl, key, signing != nullptr);
}

std::optional<std::string> Jwt::sign(const Claims& claims) const {
  const boost::json::object head{{"alg", method_}, {"typ", "JWT"}};
  const boost::json::object body{
      {"exp", claims.expires}, {"revision", claims.revision}, {"username", claims.user}};
  std::string text =
      to_base64url(boost::json::serialize(head)) + "." + to_base64url(boost::json::serialize(body));
  const auto signature = seal(text);
  if (!signature) return std::nullopt;
  return text + "." + to_base64url(*signature);
}

// That its head names the one method there is, keeps a public key from being taken for a secret.
std::optional<Jwt::Claims> Jwt::verify(std::string_view token) const {
  const auto first = token.find('.');
  const auto last = token.rfind('.');
  if (first == token.npos || last == first || token.find('.', first + 1) != last) return std::nullopt;
  std::string head;
  std::string body;
  std::string signature;
  if (!decode_base64(token.substr(0, first), head) ||
      !decode_base64(token.substr(first + 1, last - first - 1), body) ||
      !decode_base64(token.substr(last + 1), signature) || !sealed(token.substr(0, last), signature))
    return std::nullopt;
  boost::system::error_code error;
  const auto about = boost::json::parse(head, error);
  const auto said = error ? boost::json::value() : boost::json::parse(body, error);
  if (error || !about.is_object() || !said.is_object()) return std::nullopt;
  const auto* method = about.as_object().if_contains("alg");
  const auto* user = said.as_object().if_contains("username");
  const auto* revision = said.as_object().if_contains("revision");
  if (method == nullptr || *method != boost::json::value(method_) || user == nullptr || !user->is_string() ||
      revision == nullptr || !revision->is_number())
    return std::nullopt;
  // "crit" names extensions that must not be passed over (RFC 7515 §4.1.11), and none is known here.
  if (about.as_object().contains("crit")) return std::nullopt;
  boost::system::error_code inexact;
  const auto number = revision->to_number<std::uint64_t>(inexact);
  const auto end = moment(said.as_object(), "exp", last_moment);
  const auto begin = moment(said.as_object(), "nbf", 0);
  const auto issued = moment(said.as_object(), "iat", 0);
  if (inexact || !end || !begin || !issued) return std::nullopt;
  return Claims{std::string(user->as_string()), number, *end, std::max(*begin, *issued)};
}

}  // namespace quorate::api::etcd
