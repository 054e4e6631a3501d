#include "tls/files.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "tls/key_store.h"

namespace quorate::tls {
namespace {

using Memory = std::unique_ptr<BIO, Release<&BIO_free>>;

Memory memory(std::string_view bytes) {
  return Memory(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

std::string last_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "it is damaged" : reason;
}

std::expected<std::string, std::string> content(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  std::ostringstream text;
  if (!in || !(text << in.rdbuf())) return std::unexpected(file + " can not be read, or is empty");
  std::string bytes = std::move(text).str();
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff"))
    return std::unexpected(file + " is UTF-16 text; save it as UTF-8");
  return bytes;
}

struct Block {
  std::string_view label;  // "CERTIFICATE"
  std::string text;        // from BEGIN to END
};

// The PEM blocks of a text. Blanks in front of a line, as in a quotation, mean nothing.
std::vector<Block> blocks(std::string_view text) {
  constexpr std::string_view begin = "-----BEGIN ";
  constexpr std::string_view end = "-----END ";
  std::vector<Block> all;
  for (auto at = text.find(begin); at != std::string_view::npos; at = text.find(begin, at + 1)) {
    std::string_view rest = text.substr(at);
    const auto label = rest.substr(begin.size(), rest.find("-----", begin.size()) - begin.size());
    if (label.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 ") != std::string_view::npos) continue;
    const auto last = rest.find(end);
    rest = rest.substr(0, last == std::string_view::npos ? last : rest.find('\n', last));
    Block block{label, {}};
    while (!rest.empty()) {
      rest.remove_prefix(std::min(rest.find_first_not_of(" \t"), rest.size()));
      const auto line = rest.substr(0, rest.find('\n'));
      block.text.append(line) += '\n';
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    }
    all.push_back(std::move(block));
  }
  return all;
}

// All blocks whose label ends so, or the file as DER if it has no blocks.
template <class Pointer, class ReadPem, class ReadDer>
std::expected<std::vector<Pointer>, std::string> read_all(const std::string& file, std::string_view kind,
                                                          const char* what, ReadPem read_pem,
                                                          ReadDer read_der) {
  auto bytes = content(file);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  std::vector<Pointer> found;
  const auto all = blocks(*bytes);
  for (const auto& block : all) {
    if (!block.label.ends_with(kind)) continue;
    found.emplace_back(read_pem(memory(block.text).get()));
    if (!found.back()) return std::unexpected(file + " is not " + what + " (" + last_error() + ")");
  }
  if (all.empty()) {
    if (Pointer only(read_der(memory(*bytes).get())); only) found.push_back(std::move(only));
    ERR_clear_error();
  }
  if (found.empty()) {
    return std::unexpected(file + " is not " + what +
                           (all.empty() ? "" : " (it holds: " + std::string(all.front().label) + ")"));
  }
  return found;
}

bool is_locked(const Block& block) {
  return block.label == "ENCRYPTED PRIVATE KEY" ||
         block.text.find("Proc-Type: 4,ENCRYPTED") != std::string::npos;
}

// Never asks on the terminal.
int no_password(char*, int, int, void*) { return -1; }

std::expected<std::string, std::string> text_of(const Password& password) {
  if (password.file.empty()) return password.text;
  std::ifstream in(password.file, std::ios::binary);
  if (!in) return std::unexpected("the password's file " + password.file + " can not be read");
  std::ostringstream all;
  all << in.rdbuf();
  std::string text = std::move(all).str();
  if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
  for (const char end : {'\n', '\r'}) {
    if (text.ends_with(end)) text.pop_back();
  }
  return text;
}

std::string wrong_password(const std::string& file, const Password& password) {
  if (password.name.empty()) return file + " has a password, and no setting gives one here; use PEM files";
  if (!password.file.empty()) return "the password in " + password.file + " is wrong for " + file;
  if (password.text.empty()) return file + " has a password, and " + password.name + " is not set";
  return "the password in " + password.name + " is wrong for " + file;
}

std::string explained(StoreTrouble trouble, const std::string& file, const Password& password) {
  ERR_clear_error();
  switch (trouble) {
    case StoreTrouble::password: return wrong_password(file, password);
    case StoreTrouble::damaged: return file + " is damaged, or cut short";
    case StoreTrouble::cipher: return file + " is encrypted by a cipher that is not supported; use AES";
    case StoreTrouble::jceks: break;
  }
  return file + " is a JCEKS store; 'keytool -importkeystore -srckeystore " + file +
         " -destkeystore NEW.p12 -deststoretype PKCS12' converts it";
}

bool holds_store(const std::string& file) {
  const auto bytes = content(file);
  return bytes && is_key_store(*bytes);
}

std::expected<KeyStore, std::string> read_store(const std::string& file, const Password& password) {
  const auto bytes = content(file);
  const auto secret = text_of(password);
  if (!bytes || !secret) return std::unexpected(bytes ? secret.error() : bytes.error());
  auto store = open_key_store(*bytes, *secret);
  if (!store) return std::unexpected(explained(store.error(), file, password));
  return std::move(*store);
}

std::expected<Key, StoreTrouble> unlock(const Block& block, std::string secret) {
  if (block.label != "ENCRYPTED PRIVATE KEY") {  // OpenSSL's own form
    Key key(PEM_read_bio_PrivateKey(memory(block.text).get(), nullptr, nullptr, secret.data()));
    if (!key) return std::unexpected(StoreTrouble::password);
    return key;
  }
  const std::unique_ptr<X509_SIG, Release<&X509_SIG_free>> locked(
      PEM_read_bio_PKCS8(memory(block.text).get(), nullptr, &no_password, nullptr));
  if (!locked) return std::unexpected(StoreTrouble::damaged);
  return unlock_key(*locked, secret);
}

std::expected<std::vector<Key>, std::string> read_keys(const std::string& file, const Password& password) {
  auto bytes = content(file);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  std::vector<Key> unlocked;
  for (const auto& block : blocks(*bytes)) {
    if (!is_locked(block)) continue;
    if (password.name.empty()) {
      return std::unexpected(file + " has a password, which a server can not ask for; 'openssl pkey -in " +
                             file + " -out NEW' writes the key without it");
    }
    const auto secret = text_of(password);
    if (!secret) return std::unexpected(secret.error());
    auto key = unlock(block, *secret);
    if (!key) return std::unexpected(explained(key.error(), file, password));
    unlocked.push_back(std::move(*key));
  }
  if (!unlocked.empty()) return unlocked;
  return read_all<Key>(
      file, "PRIVATE KEY", "a private key in PEM form",
      [](BIO* in) { return PEM_read_bio_PrivateKey(in, nullptr, &no_password, nullptr); },
      [](BIO* in) { return d2i_PrivateKey_bio(in, nullptr); });
}

// Moves the certificates that signed `leaf`, each other's signer behind it, to the front. Tells their number.
std::size_t put_in_order(X509* leaf, std::vector<Certificate>& chain) {
  X509* signed_one = leaf;
  for (std::size_t done = 0; done < chain.size(); ++done) {
    std::size_t next = done;
    while (next < chain.size() && X509_check_issued(chain[next].get(), signed_one) != X509_V_OK) ++next;
    if (next == chain.size()) return done;
    std::swap(chain[done], chain[next]);
    signed_one = chain[done].get();
  }
  return chain.size();
}

Certificate shared(const Certificate& certificate) {
  X509_up_ref(certificate.get());
  return Certificate(certificate.get());
}

// A store repeats the authorities for each of its keys.
std::vector<Certificate> others_once(const std::vector<Certificate>& all, const Certificate& own) {
  std::vector<Certificate> others;
  for (const auto& each : all) {
    const auto same = [&](const Certificate& other) { return X509_cmp(each.get(), other.get()) == 0; };
    if (!same(own) && std::ranges::none_of(others, same)) others.push_back(shared(each));
  }
  return others;
}

// As Java chooses among the entries of a store.
int unfitness(const OwnCertificate& own, int purpose) {
  X509* certificate = own.certificate.get();
  const bool in_time = X509_cmp_current_time(X509_get0_notBefore(certificate)) < 0 &&
                       X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0;
  return (X509_check_purpose(certificate, purpose, 0) == 1 ? 0 : 2) + (in_time ? 0 : 1);
}

// Whoever writes a PEM file means all of it to be shown. A store also holds what belongs to other keys.
std::vector<OwnCertificate> pairs_of(const KeyStore& all, bool only_signers) {
  std::vector<OwnCertificate> pairs;
  for (const auto& key : all.keys) {
    for (const auto& certificate : all.shown) {
      if (X509_check_private_key(certificate.get(), key.get()) != 1) continue;
      EVP_PKEY_up_ref(key.get());
      OwnCertificate own{shared(certificate), Key(key.get()), others_once(all.shown, certificate)};
      const std::size_t signers = put_in_order(certificate.get(), own.chain);
      if (only_signers) own.chain.resize(signers);
      pairs.push_back(std::move(own));
    }
  }
  prefer(pairs, false);
  return pairs;
}

std::expected<std::vector<OwnCertificate>, FileError> pairs_in_store(const std::string& file,
                                                                     const Password& password) {
  auto store = read_store(file, password);
  if (!store) return std::unexpected(FileError{true, std::move(store.error())});
  auto pairs = pairs_of(*store, true);
  if (!pairs.empty()) return pairs;
  return std::unexpected(FileError{
      true, file + (store->has_locked_keys
                        ? " holds a key whose password is not that of the store; they must be the same"
                        : " holds no key with its certificate; is it the trust store?")});
}

}  // namespace

std::expected<std::vector<Certificate>, std::string> read_certificates(const std::string& file) {
  return read_all<Certificate>(
      file, "CERTIFICATE", "a certificate in PEM form",
      [](BIO* in) { return PEM_read_bio_X509(in, nullptr, &no_password, nullptr); },
      [](BIO* in) { return d2i_X509_bio(in, nullptr); });
}

std::expected<std::vector<RevocationList>, std::string> read_revocation_lists(const std::string& file) {
  return read_all<RevocationList>(
      file, "CRL", "a list of revoked certificates, in PEM or DER form",
      [](BIO* in) { return PEM_read_bio_X509_CRL(in, nullptr, &no_password, nullptr); },
      [](BIO* in) { return d2i_X509_CRL_bio(in, nullptr); });
}

std::expected<std::vector<Certificate>, std::string> read_trusted(const std::string& file,
                                                                  const Password& password) {
  if (!holds_store(file)) return read_certificates(file);
  auto store = read_store(file, password);
  if (!store) return std::unexpected(std::move(store.error()));
  if (store->trusted.empty())
    return std::unexpected(file + " holds no trusted certificate; 'keytool -importcert' adds one");
  return std::move(store->trusted);
}

std::expected<std::vector<OwnCertificate>, FileError> read_own_certificates(const std::string& certificates,
                                                                            const std::string& keys,
                                                                            const Password& password) {
  if (certificates == keys && holds_store(keys)) return pairs_in_store(keys, password);
  auto shown = read_certificates(certificates);
  if (!shown) return std::unexpected(FileError{false, std::move(shown.error())});
  auto known = read_keys(keys, password);
  if (!known) return std::unexpected(FileError{true, std::move(known.error())});
  auto pairs = pairs_of({.keys = std::move(*known), .shown = std::move(*shown), .trusted = {}}, false);
  if (pairs.empty()) return std::unexpected(FileError{true, keys + " does not belong to " + certificates});
  return pairs;
}

void prefer(std::vector<OwnCertificate>& pairs, bool to_dial) {
  const int purpose = to_dial ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER;
  std::ranges::stable_sort(pairs, {},
                           [purpose](const OwnCertificate& own) { return unfitness(own, purpose); });
  for (auto& own : pairs) own.fit = unfitness(own, purpose) == 0;
  ERR_clear_error();
}

std::expected<OwnCertificate, FileError> read_own_certificate(const std::string& certificates,
                                                              const std::string& keys) {
  auto pairs = read_own_certificates(certificates, keys, {});
  if (!pairs) return std::unexpected(std::move(pairs.error()));
  return std::move(pairs->front());
}

}  // namespace quorate::tls
