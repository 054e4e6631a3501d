#include "tls/context.h"

#include <algorithm>
#include <set>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/verify_context.hpp>
#include <boost/system/system_error.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

#include "tls/files.h"
#include "tls/refused.h"
#include "tls/revoked.h"

namespace quorate::tls {
namespace {

namespace ssl = boost::asio::ssl;
using boost::system::error_code;

// Changes whenever one of the files is replaced or written to.
std::string stamp_of(const Settings& settings) {
  std::string stamp;
  for (const auto* file : {&settings.certificate, &settings.key, &settings.ca, &settings.crl,
                           &settings.key_password.file, &settings.ca_password.file}) {
    struct stat found = {};
    if (file->empty() || ::stat(file->c_str(), &found) != 0) {
      stamp += "-;";
      continue;
    }
    for (const auto number :
         {static_cast<long long>(found.st_dev), static_cast<long long>(found.st_ino),
          static_cast<long long>(found.st_size), static_cast<long long>(found.st_mtim.tv_sec),
          static_cast<long long>(found.st_mtim.tv_nsec)}) {
      stamp += std::to_string(number) + ",";
    }
    stamp += ';';
  }
  return stamp;
}

struct Wrong {  // thrown and caught within this file only
  std::string words;
};

void load_own_certificate(SSL_CTX* context, const Settings& settings, Side side) {
  const Names& names = settings.names;
  if (settings.certificate.empty() != settings.key.empty()) {
    throw Wrong{names.certificate + " and " + names.key + " go together: one of them is missing"};
  }
  if (settings.certificate.empty()) return;
  auto all = read_own_certificates(settings.certificate, settings.key, settings.key_password);
  if (!all) throw Wrong{(all.error().of_key ? names.key : names.certificate) + ": " + all.error().words};
  if (side == Side::client) prefer(*all, true);
  // OpenSSL holds one for each kind of key, and shows the one that the other side can check.
  std::set<int> kinds;
  for (const auto& own : *all) {
    const bool first = kinds.empty();
    if (!first && !own.fit) break;
    if (!kinds.insert(EVP_PKEY_get_base_id(own.key.get())).second) continue;
    if (SSL_CTX_use_certificate(context, own.certificate.get()) == 1 &&
        SSL_CTX_use_PrivateKey(context, own.key.get()) == 1) {
      for (const auto& signer : own.chain) SSL_CTX_add1_chain_cert(context, signer.get());
    } else if (first) {
      const char* reason = ERR_reason_error_string(ERR_peek_last_error());
      throw Wrong{names.certificate + ": " + settings.certificate + " can not be used (" +
                  (reason == nullptr ? "no reason is told" : reason) + ")"};
    }
  }
  ERR_clear_error();
}

void load_trust(ssl::context& context, const Settings& settings) {
  if (settings.ca.empty()) {
    error_code error;
    context.set_default_verify_paths(error);
    return;
  }
  const auto trusted = read_trusted(settings.ca, settings.ca_password);
  if (!trusted) throw Wrong{settings.names.ca + ": " + trusted.error()};
  X509_STORE* store = SSL_CTX_get_cert_store(context.native_handle());
  // Whatever is in the file is trusted, be it an authority that another one signed.
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const auto& authority : *trusted) {
    X509_STORE_add_cert(store, authority.get());
    // Clients with several certificates choose by what the server says it trusts.
    SSL_CTX_add_client_CA(context.native_handle(), authority.get());
  }
}

std::shared_ptr<const Revoked> load_revoked(const Settings& settings) {
  if (settings.crl.empty()) return nullptr;
  auto revoked = Revoked::read(settings.crl);
  if (!revoked) throw Wrong{"the list of revoked certificates: " + revoked.error()};
  return std::make_shared<const Revoked>(std::move(*revoked));
}

std::string common_name(X509* certificate) {
  char name[256] = {};
  const int size =
      X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  return size < 0 ? std::string() : std::string(name, static_cast<std::size_t>(size));
}

bool valid_for(X509* certificate, const std::string& host) {
  return X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                         nullptr) == 1 ||
         X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
}

std::vector<std::string> all_of(const std::string& one, std::vector<std::string> more) {
  if (!one.empty()) more.push_back(one);
  return more;
}

bool is_allowed(X509* certificate, const std::vector<std::string>& cns,
                const std::vector<std::string>& hosts) {
  if (!cns.empty()) return std::ranges::find(cns, common_name(certificate)) != cns.end();
  return hosts.empty() ||
         std::ranges::any_of(hosts, [&](const auto& host) { return valid_for(certificate, host); });
}

// Whether a certificate of the chain is one that the other side shows, not only what it is judged by.
bool is_shown(X509_STORE_CTX* verification) {
  const int depth = X509_STORE_CTX_get_error_depth(verification);
  return depth == 0 || depth + 1 < sk_X509_num(X509_STORE_CTX_get0_chain(verification));
}

void check_identity(ssl::context& context, const Settings& settings) {
  error_code error;
  context.set_verify_callback(
      [cns = all_of(settings.allowed_cn, settings.allowed_cns),
       hosts = all_of(settings.allowed_host, settings.allowed_hosts),
       revoked = load_revoked(settings)](bool good, ssl::verify_context& verification) {
        X509_STORE_CTX* store = verification.native_handle();
        X509* certificate = X509_STORE_CTX_get_current_cert(store);
        const auto reject = [&](int why) {
          X509_STORE_CTX_set_error(store, why);
          good = false;
        };
        if (good && revoked && is_shown(store) && revoked->contains(certificate))
          reject(X509_V_ERR_CERT_REVOKED);
        if (X509_STORE_CTX_get_error_depth(store) != 0) return good;
        if (good && !is_allowed(certificate, cns, hosts)) reject(X509_V_ERR_CERT_REJECTED);
        if (!good) remember_refused(store, certificate);
        return good;
      },
      error);
}

// OpenSSL's name, or "(NONE)". The first drafts of ChaCha20's suites named no hash, and Go still has those
// names.
std::string cipher_name(const std::string& name) {
  return OPENSSL_cipher_name((name.ends_with("_WITH_CHACHA20_POLY1305") ? name + "_SHA256" : name).c_str());
}

int openssl_version(Version version) {
  return version == Version::tls13 ? TLS1_3_VERSION : version == Version::tls12 ? TLS1_2_VERSION : 0;
}

void limit_versions(SSL_CTX* context, const Settings& settings) {
  SSL_CTX_set_min_proto_version(
      context, settings.lowest == Version::any ? TLS1_2_VERSION : openssl_version(settings.lowest));
  SSL_CTX_set_max_proto_version(context, openssl_version(settings.highest));
  std::string older;
  std::string newest;  // TLS 1.3 has suites of its own, set apart
  for (const auto& name : settings.ciphers) {
    const bool is_newest = name.starts_with("TLS_AES_") || name == "TLS_CHACHA20_POLY1305_SHA256";
    std::string& list = is_newest ? newest : older;
    list += (list.empty() ? "" : ":") + cipher_name(name);
  }
  if (!older.empty()) SSL_CTX_set_cipher_list(context, older.c_str());
  if (!newest.empty()) SSL_CTX_set_ciphersuites(context, newest.c_str());
}

std::string alpn_wire(const std::vector<std::string>& protocols) {
  std::string wire;
  for (const auto& protocol : protocols) wire += static_cast<char>(protocol.size()) + protocol;
  return wire;
}

// The list lives in the SSL_CTX's own data: a context outlives the Context that built it while connections
// use it.
int alpn_index() {
  static const int index = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* list, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<std::string*>(list); });
  return index;
}

int select_protocol(SSL* connection, const unsigned char** out, unsigned char* out_size,
                    const unsigned char* offered, unsigned int offered_size, void*) {
  const auto* known =
      static_cast<const std::string*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), alpn_index()));
  unsigned char* chosen = nullptr;
  if (known == nullptr ||
      SSL_select_next_proto(&chosen, out_size, reinterpret_cast<const unsigned char*>(known->data()),
                            static_cast<unsigned>(known->size()), offered,
                            offered_size) != OPENSSL_NPN_NEGOTIATED) {
    return SSL_TLSEXT_ERR_NOACK;
  }
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

void offer(SSL_CTX* context, Side side, const std::vector<std::string>& protocols) {
  if (protocols.empty()) return;
  const std::string wire = alpn_wire(protocols);
  if (side == Side::client) {
    SSL_CTX_set_alpn_protos(context, reinterpret_cast<const unsigned char*>(wire.data()),
                            static_cast<unsigned>(wire.size()));
    return;
  }
  SSL_CTX_set_ex_data(context, alpn_index(), new std::string(wire));
  SSL_CTX_set_alpn_select_cb(context, select_protocol, nullptr);
}

ssl::context build(Side side, const Settings& settings) {
  ssl::context context(side == Side::server ? ssl::context::tls_server : ssl::context::tls_client);
  SSL_CTX* native = context.native_handle();
  SSL_CTX_set_options(native,
                      SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
  limit_versions(native, settings);
  if (side == Side::server && settings.certificate.empty()) {
    throw Wrong{settings.names.certificate + " is missing: a TLS server shows one"};
  }
  load_own_certificate(native, settings, side);
  error_code error;
  if (settings.verify) {
    load_trust(context, settings);
    check_identity(context, settings);
    const bool demands = side == Side::server && !settings.certificate_optional;
    context.set_verify_mode(demands ? ssl::verify_peer | ssl::verify_fail_if_no_peer_cert : ssl::verify_peer,
                            error);
  } else {
    context.set_verify_mode(ssl::verify_none, error);
  }
  if (side == Side::server) {
    // Without it a client that resumes a session, and has shown a certificate in it, is turned away.
    static constexpr unsigned char name[] = "quorate";
    SSL_CTX_set_session_id_context(native, name, sizeof name - 1);
  }
  offer(native, side, settings.alpn);
  return context;
}

std::expected<ssl::context, std::string> try_build(Side side, const Settings& settings) {
  try {
    return build(side, settings);
  } catch (const Wrong& wrong) {
    ERR_clear_error();
    return std::unexpected(wrong.words);
  } catch (const boost::system::system_error& error) {
    return std::unexpected(std::string(error.what()));
  }
}

}  // namespace

std::optional<Version> parse_version(std::string_view text) {
  if (text == "TLS1.2") return Version::tls12;
  if (text == "TLS1.3") return Version::tls13;
  return std::nullopt;
}

bool known_cipher(const std::string& name) { return cipher_name(name) != "(NONE)"; }

Context::Context(Side side, Settings settings, ssl::context context, std::string stamp)
    : side_(side),
      settings_(std::move(settings)),
      context_(std::make_shared<ssl::context>(std::move(context))),
      stamp_(std::move(stamp)),
      follows_files_(true) {}

Context::Context(Side side, ssl::context fixed)
    : side_(side), context_(std::make_shared<ssl::context>(std::move(fixed))) {}

std::expected<std::shared_ptr<Context>, std::string> Context::open(Side side, Settings settings) {
  std::string stamp = stamp_of(settings);
  auto built = try_build(side, settings);
  if (!built) return std::unexpected(built.error());
  return std::shared_ptr<Context>(
      new Context(side, std::move(settings), std::move(*built), std::move(stamp)));
}

std::shared_ptr<ssl::context> Context::hold_current() {
  if (!follows_files_) return context_;
  std::string stamp = stamp_of(settings_);
  if (stamp == stamp_) return context_;
  stamp_ = std::move(stamp);
  if (auto built = try_build(side_, settings_)) {
    context_ = std::make_shared<ssl::context>(std::move(*built));
    spdlog::info("TLS: read again: {}", settings_.certificate.empty() ? settings_.ca : settings_.certificate);
  } else {
    spdlog::warn("TLS: the changed files are invalid, so the former ones stay in use: {}", built.error());
  }
  return context_;
}

void Context::report(std::string_view remote, const std::string& why) {
  if (complaints_.fresh(remote, why)) spdlog::warn("TLS: turned away {}: {}", remote, why);
}

void Context::expect_host(SSL* connection, const std::string& host) const {
  error_code not_literal;
  boost::asio::ip::make_address(host, not_literal);
  if (not_literal) SSL_set_tlsext_host_name(connection, host.c_str());
  if (!settings_.verify || settings_.host_check == HostCheck::none) return;
  if (not_literal) {
    if (settings_.host_check == HostCheck::alternative_names)
      SSL_set_hostflags(connection, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    SSL_set1_host(connection, host.c_str());
  } else {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(connection), host.c_str());
  }
}

}  // namespace quorate::tls
