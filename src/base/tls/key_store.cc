#include "tls/key_store.h"

#include <cstdint>
#include <utility>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include "tls/old_ciphers.h"

namespace quorate::tls {
namespace {

using Opened = std::expected<void, StoreTrouble>;

constexpr std::string_view jks_magic = "\xfe\xed\xfe\xed";
constexpr std::string_view jceks_magic = "\xce\xce\xce\xce";

template <class T, auto release>
std::unique_ptr<T, Release<release>> from_der(T* (*parse)(T**, const unsigned char**, long),
                                              std::string_view der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  return std::unique_ptr<T, Release<release>>(parse(nullptr, &at, static_cast<long>(der.size())));
}

std::string_view view_of(const ASN1_STRING& text) {
  return {reinterpret_cast<const char*>(text.data), static_cast<std::size_t>(text.length)};
}

// A store may hold keys of others, under other passwords.
Opened add_locked_key(KeyStore& store, const X509_SIG* locked, const std::string& password) {
  if (locked == nullptr) return std::unexpected(StoreTrouble::damaged);
  auto key = unlock_key(*locked, password);
  if (key) {
    store.keys.push_back(std::move(*key));
  } else if (key.error() == StoreTrouble::password) {
    store.has_locked_keys = true;
  } else {
    return std::unexpected(key.error());
  }
  return {};
}

// Numbers are big endian. Entries follow the magic, the version and their count; a hash ends the file.
class Jks {
 public:
  Jks(std::string_view bytes, const std::string& password) : all_(bytes), rest_(bytes), password_(password) {}

  std::expected<KeyStore, StoreTrouble> read() && {
    take(jks_magic.size());
    version_ = number(4);
    whole_ = whole_ && (version_ == 1 || version_ == 2);
    for (auto left = number(4); left > 0 && whole_; --left) read_entry();
    const auto hashed = all_.substr(0, all_.size() - rest_.size());
    const std::string hash = jks_hash(password_, "Mighty Aphrodite", hashed);
    const auto told = take(hash.size());
    if (!whole_) return std::unexpected(StoreTrouble::damaged);
    if (told != hash) return std::unexpected(StoreTrouble::password);
    return std::move(store_);
  }

 private:
  std::string_view take(std::size_t size) {
    whole_ = whole_ && size <= rest_.size();
    const auto taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::uint32_t number(std::size_t size) {
    std::uint32_t value = 0;
    for (const char byte : take(size)) value = (value << 8U) | static_cast<unsigned char>(byte);
    return value;
  }
  void read_certificate(std::vector<Certificate>& into) {
    if (version_ == 2) take(number(2));  // its type
    into.push_back(from_der<X509, &X509_free>(&d2i_X509, take(number(4))));
    whole_ = whole_ && into.back() != nullptr;
  }
  void read_entry() {
    constexpr std::uint32_t key_entry = 1;
    constexpr std::uint32_t trusted_entry = 2;
    const auto kind = number(4);
    take(number(2));  // alias
    take(8);          // date
    if (kind == trusted_entry) return read_certificate(store_.trusted);
    const auto locked = from_der<X509_SIG, &X509_SIG_free>(&d2i_X509_SIG, take(number(4)));
    whole_ = whole_ && kind == key_entry && add_locked_key(store_, locked.get(), password_);
    for (auto left = number(4); left > 0 && whole_; --left) read_certificate(store_.shown);
  }

  std::string_view all_;
  std::string_view rest_;
  const std::string& password_;
  std::uint32_t version_ = 0;
  bool whole_ = true;
  KeyStore store_;
};

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }

// Java marks the certificates that are entries of their own.
bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
  const std::unique_ptr<ASN1_OBJECT, Release<&ASN1_OBJECT_free>> mark(
      OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

Opened add_bag(KeyStore& store, const PKCS12_SAFEBAG* bag, const std::string& password) {
  const int kind = PKCS12_SAFEBAG_get_nid(bag);
  if (kind == NID_pkcs8ShroudedKeyBag) return add_locked_key(store, PKCS12_SAFEBAG_get0_pkcs8(bag), password);
  bool whole = true;
  if (kind == NID_keyBag) {
    whole = store.keys.emplace_back(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag))) != nullptr;
  } else if (kind == NID_certBag) {
    auto& into = is_marked_trusted(bag) ? store.trusted : store.shown;
    whole = into.emplace_back(PKCS12_SAFEBAG_get1_cert(bag)) != nullptr;
  }
  if (!whole) return std::unexpected(StoreTrouble::damaged);
  return {};
}

std::expected<std::string, StoreTrouble> content_of(const PKCS7& safe, const std::string& password) {
  const int kind = OBJ_obj2nid(safe.type);
  if (safe.d.ptr == nullptr) return std::unexpected(StoreTrouble::damaged);
  if (kind == NID_pkcs7_data) return std::string(view_of(*safe.d.data));
  if (kind != NID_pkcs7_encrypted) return std::unexpected(StoreTrouble::cipher);
  const PKCS7_ENC_CONTENT& locked = *safe.d.encrypted->enc_data;
  if (locked.enc_data == nullptr) return std::unexpected(StoreTrouble::damaged);
  return decrypt(*locked.algorithm, view_of(*locked.enc_data), password);
}

Opened add_safe(KeyStore& store, const PKCS7& safe, const std::string& password) {
  const auto content = content_of(safe, password);
  if (!content) return std::unexpected(content.error());
  const auto* at = reinterpret_cast<const unsigned char*>(content->data());
  const std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), Release<&free_bags>> bags(
      reinterpret_cast<STACK_OF(PKCS12_SAFEBAG)*>(
          ASN1_item_d2i(nullptr, &at, static_cast<long>(content->size()), ASN1_ITEM_rptr(PKCS12_SAFEBAGS))));
  if (!bags) return std::unexpected(StoreTrouble::damaged);
  for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags.get()); ++i) {
    if (auto added = add_bag(store, sk_PKCS12_SAFEBAG_value(bags.get(), i), password); !added) return added;
  }
  return {};
}

// Writers disagree on whether the empty password has an end mark.
bool is_password_of(PKCS12* whole, const std::string& password) {
  return PKCS12_mac_present(whole) == 0 ||
         PKCS12_verify_mac(whole, password.data(), static_cast<int>(password.size())) == 1 ||
         (password.empty() && PKCS12_verify_mac(whole, nullptr, 0) == 1);
}

std::expected<KeyStore, StoreTrouble> read_pkcs12(std::string_view bytes, const std::string& password) {
  const auto whole = from_der<PKCS12, &PKCS12_free>(&d2i_PKCS12, bytes);
  if (!whole) return std::unexpected(StoreTrouble::damaged);
  const std::unique_ptr<STACK_OF(PKCS7), Release<&free_safes>> safes(PKCS12_unpack_authsafes(whole.get()));
  if (!safes) return std::unexpected(StoreTrouble::damaged);
  const ASN1_INTEGER* iterations = nullptr;
  PKCS12_get0_mac(nullptr, nullptr, nullptr, &iterations, whole.get());
  if (!few_enough(iterations)) return std::unexpected(StoreTrouble::damaged);
  if (!is_password_of(whole.get(), password)) return std::unexpected(StoreTrouble::password);
  KeyStore store;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    if (auto added = add_safe(store, *sk_PKCS7_value(safes.get(), i), password); !added)
      return std::unexpected(added.error());
  }
  return store;
}

// A sequence that begins with the version 3. Certificates and keys begin otherwise.
bool is_pkcs12(std::string_view bytes) {
  if (bytes.size() < 2 || bytes[0] != 0x30) return false;
  const auto length = static_cast<unsigned char>(bytes[1]);
  const std::size_t head = 2 + (length >= 0x80 ? length - 0x80U : 0U);
  return bytes.size() > head && bytes.substr(head).starts_with("\x02\x01\x03");
}

}  // namespace

bool is_key_store(std::string_view bytes) {
  return bytes.starts_with(jks_magic) || bytes.starts_with(jceks_magic) || is_pkcs12(bytes);
}

std::expected<KeyStore, StoreTrouble> open_key_store(std::string_view bytes, const std::string& password) {
  if (bytes.starts_with(jceks_magic)) return std::unexpected(StoreTrouble::jceks);
  auto store = bytes.starts_with(jks_magic) ? Jks(bytes, password).read() : read_pkcs12(bytes, password);
  ERR_clear_error();
  return store;
}

std::expected<Key, StoreTrouble> unlock_key(const X509_SIG& locked, const std::string& password) {
  const X509_ALGOR* scheme = nullptr;
  const ASN1_OCTET_STRING* cipher = nullptr;
  X509_SIG_get0(&locked, &scheme, &cipher);
  auto plain = decrypt(*scheme, view_of(*cipher), password);
  if (!plain) return std::unexpected(plain.error());
  const auto info =
      from_der<PKCS8_PRIV_KEY_INFO, &PKCS8_PRIV_KEY_INFO_free>(&d2i_PKCS8_PRIV_KEY_INFO, *plain);
  OPENSSL_cleanse(plain->data(), plain->size());
  if (!info) return std::unexpected(StoreTrouble::password);  // its padding was right by chance
  Key key(EVP_PKCS82PKEY(info.get()));
  if (!key) return std::unexpected(StoreTrouble::damaged);
  return key;
}

}  // namespace quorate::tls
