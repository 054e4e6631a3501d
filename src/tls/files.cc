#include "tls/files.h"

#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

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

std::expected<std::vector<Key>, std::string> read_keys(const std::string& file) {
  auto bytes = content(file);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  for (const auto& block : blocks(*bytes)) {
    if (!is_locked(block)) continue;
    return std::unexpected(file + " has a password, which a server can not ask for; 'openssl pkey -in " +
                           file + " -out NEW' writes the key without it");
  }
  return read_all<Key>(
      file, "PRIVATE KEY", "a private key in PEM form",
      [](BIO* in) { return PEM_read_bio_PrivateKey(in, nullptr, &no_password, nullptr); },
      [](BIO* in) { return d2i_PrivateKey_bio(in, nullptr); });
}

// Moves the certificates that signed `leaf`, each other's signer behind it, to the front.
void put_in_order(X509* leaf, std::vector<Certificate>& chain) {
  X509* signed_one = leaf;
  for (std::size_t done = 0; done < chain.size(); ++done) {
    std::size_t next = done;
    while (next < chain.size() && X509_check_issued(chain[next].get(), signed_one) != X509_V_OK) ++next;
    if (next == chain.size()) return;
    std::swap(chain[done], chain[next]);
    signed_one = chain[done].get();
  }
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

std::expected<OwnCertificate, FileError> read_own_certificate(const std::string& certificates,
                                                              const std::string& keys) {
  auto shown = read_certificates(certificates);
  if (!shown) return std::unexpected(FileError{false, std::move(shown.error())});
  auto known = read_keys(keys);
  if (!known) return std::unexpected(FileError{true, std::move(known.error())});
  for (auto& key : *known) {
    for (auto own = shown->begin(); own != shown->end(); ++own) {
      const bool fits = X509_check_private_key(own->get(), key.get()) == 1;
      ERR_clear_error();
      if (!fits) continue;
      OwnCertificate out{std::move(*own), std::move(key), {}};
      shown->erase(own);
      put_in_order(out.certificate.get(), *shown);
      out.chain = std::move(*shown);
      return out;
    }
  }
  return std::unexpected(FileError{true, keys + " does not belong to " + certificates});
}

}  // namespace quorate::tls
