#include "zookeeper/config/zoo_security.h"

#include <algorithm>
#include <utility>

#include "config/setting.h"
#include "zookeeper/config/zoo_logins.h"

namespace quorate::server {
namespace {

constexpr std::string_view own_providers = "org.apache.zookeeper.server.auth.";

struct StoreFile {
  std::string location;
  tls::Password password;
};

// What a file holds is told by its content, whatever its type and its ending say.
StoreFile store_file(ZooProperties& properties, const std::string& store, const std::string& asker) {
  const std::string key = store + ".location";
  StoreFile file{properties.take(key),
                 {.text = properties.take(store + ".password"),
                  .file = properties.take(store + ".passwordPath"),
                  .name = store + ".password"}};
  if (file.location.empty()) properties.fail(key, "is not set, and " + asker + " needs it");
  const std::string type = lower_case(properties.take(store + ".type"));
  if (type == "bcfks" || (type.empty() && file.location.ends_with(".bcfks")))
    properties.fail(type.empty() ? key : store + ".type", "BCFKS is not supported; use PKCS12, JKS or PEM");
  if (!type.empty() && type != "pem" && type != "jks" && type != "pkcs12")
    properties.fail(store + ".type", "must be PKCS12, JKS or PEM");
  return file;
}

void read_stores(ZooProperties& properties, const std::string& prefix, const std::string& asker, bool trusts,
                 tls::Settings& tls) {
  tls.names.certificate = tls.names.key = prefix + "keyStore.location";
  tls.names.ca = prefix + "trustStore.location";
  const StoreFile own = store_file(properties, prefix + "keyStore", asker);
  tls.certificate = tls.key = own.location;
  tls.key_password = own.password;
  if (!trusts) return;
  const StoreFile trusted = store_file(properties, prefix + "trustStore", asker);
  tls.ca = trusted.location;
  tls.ca_password = trusted.password;
}

// ZooKeeper's choice: forward secrecy, and AES.
std::vector<std::string> usual_ciphers() {
  std::vector<std::string> all{"TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256",
                               "TLS_CHACHA20_POLY1305_SHA256"};
  for (const char* cipher : {"128_GCM_SHA256", "256_GCM_SHA384", "128_CBC_SHA256", "128_CBC_SHA",
                             "256_CBC_SHA384", "256_CBC_SHA"}) {
    for (const char* key : {"TLS_ECDHE_ECDSA", "TLS_ECDHE_RSA"})
      all.push_back(std::string(key) + "_WITH_AES_" + cipher);
  }
  return all;
}

// A version needs to be enabled, and needs one of its cipher suites.
void read_versions(ZooProperties& properties, const std::string& prefix, ZooPort port, tls::Settings& tls) {
  const std::string protocol = properties.take(prefix + "protocol");
  const std::string enabled = properties.take(prefix + "enabledProtocols");
  auto versions = split(enabled.empty() ? protocol : enabled, ',');
  // Between servers `protocol` is only the highest version.
  const bool up_to_13 =
      protocol.empty() || protocol == "TLS" || (protocol == "TLSv1.3" && port == ZooPort::servers);
  if (enabled.empty() && up_to_13) versions = {"TLSv1.2", "TLSv1.3"};
  bool tls12 = std::erase(versions, "TLSv1.2") != 0;
  bool tls13 = std::erase(versions, "TLSv1.3") != 0;
  const std::string versions_key = prefix + (enabled.empty() ? "protocol" : "enabledProtocols");
  if (!tls12 && !tls13) properties.fail(versions_key, "must name TLSv1.2 or TLSv1.3");
  for (const auto& other : versions) properties.warn(versions_key, other + " is not spoken here");

  const std::string ciphers_key = prefix + "ciphersuites";
  tls.ciphers = properties.has(ciphers_key) ? split(properties.take(ciphers_key), ',') : usual_ciphers();
  std::erase_if(tls.ciphers, [&](const std::string& name) {
    if (tls::known_cipher(name)) return false;
    properties.warn(ciphers_key, name + " is not spoken here");
    return true;
  });
  const auto of_tls12 = [](const std::string& name) { return name.contains("_WITH_"); };
  tls12 = tls12 && std::ranges::any_of(tls.ciphers, of_tls12);
  tls13 = tls13 && !std::ranges::all_of(tls.ciphers, of_tls12);
  if (!tls12 && !tls13) properties.fail(ciphers_key, "names no cipher suite of an enabled version of TLS");
  tls.lowest = tls12 ? tls::Version::tls12 : tls::Version::tls13;
  tls.highest = tls13 ? tls::Version::tls13 : tls::Version::tls12;
}

void refuse_other_checks(ZooProperties& properties, const std::string& prefix, ZooPort port) {
  for (const std::string& key :
       {prefix + "crl", prefix + "ocsp", std::string("com.sun.net.ssl.checkRevocation")}) {
    if (properties.demands(key))
      properties.fail(key, "is not supported, and ignoring it would let revoked certificates in");
  }
  for (const std::string& key : {prefix + "context.supplier.class", std::string("jdk.tls.server.protocols"),
                                 std::string("jdk.tls.server.cipherSuites")}) {
    if (properties.has(key))
      properties.fail(key,
                      "is not supported; use " + prefix + "enabledProtocols and " + prefix + "ciphersuites");
  }
  const bool checks_names = properties.flag(prefix + "hostnameVerification", true);
  // Without fips-mode, ZooKeeper checks the names of the servers that dial it, unless it is told not to.
  const std::string clients_key = prefix + "clientHostnameVerification";
  const bool usual = port == ZooPort::servers && !properties.flag("fips-mode", true);
  if ((properties.has(clients_key) ? properties.demands(clients_key) : usual) && checks_names) {
    properties.fail(clients_key,
                    "is not supported. Set it to false if a trusted certificate may come from any host");
  }
  if (port == ZooPort::servers) return;
  const std::string scheme = properties.take("ssl.authProvider");
  const std::string provider = properties.take("authProvider.x509");
  const bool other_scheme = !scheme.empty() && scheme != "x509";
  if (other_scheme ||
      (!provider.empty() && provider != std::string(own_providers) + "X509AuthenticationProvider"))
    properties.fail(other_scheme ? "ssl.authProvider" : "authProvider.x509",
                    "is not supported, and ignoring it would let in every client with a trusted certificate");
}

void read_passwords(ZooProperties& properties, Zookeeper& into) {
  into.super_digest = properties.take("DigestAuthenticationProvider.superDigest");
  if (const std::string key = "DigestAuthenticationProvider.digestAlg"; properties.has(key)) {
    const auto algorithm = digest_algorithm_named(properties.take(key));
    if (!algorithm) properties.fail(key, "must be SHA1, MD5, or a hash of SHA-2 or SHA-3, such as SHA-256");
    into.digest_algorithm = *algorithm;
  }
  if (!properties.flag("DigestAuthenticationProvider.enabled", true)) into.digest_algorithm.clear();
}

// What keeps clients out that ZooKeeper lets in.
void warn_of_logins(ZooProperties& properties) {
  for (const auto& key : properties.left("authProvider.")) {
    const std::string name = properties.take(key);
    const auto is = [&](const char* kind) {
      return name == std::string(own_providers) + kind + "AuthenticationProvider";
    };
    if (is("X509") || is("IP") || is("Digest") || is("SASL")) continue;
    properties.warn(key, name + " is not supported: clients that log in by it are turned away");
  }
  if (properties.demands("requireClientAuthScheme"))
    properties.warn("requireClientAuthScheme", "ZooKeeper has no such setting: clients need no login");
}

}  // namespace

tls::Settings read_zoo_tls(ZooProperties& properties, ZooPort port, const std::string& asker) {
  const std::string prefix = port == ZooPort::clients ? "ssl." : "ssl.quorum.";
  const std::string wanted = lower_case(properties.take(prefix + "clientAuth"));
  if (!wanted.empty() && wanted != "need" && wanted != "want" && wanted != "none")
    properties.fail(prefix + "clientAuth", "must be need, want or none");
  tls::Settings tls;
  tls.certificate_optional = wanted == "want";
  tls.verify = wanted != "none";
  if (tls.certificate_optional && port == ZooPort::clients &&
      !properties.has(prefix + "trustStore.location")) {
    properties.warn(prefix + "clientAuth",
                    "without ssl.trustStore.location, clients are asked for no certificate");
    tls.verify = false;
  }
  if (tls.certificate_optional && port == ZooPort::servers)
    properties.warn(prefix + "clientAuth", "any host may act as a server without a certificate");
  read_stores(properties, prefix, asker, tls.verify || port == ZooPort::servers, tls);
  // ZooKeeper's manual makes certificates that have their host as the common name alone.
  const std::string checks_names = lower_case(properties.peek(prefix + "hostnameVerification"));
  tls.host_check =
      checks_names.empty() || checks_names == "true" ? tls::HostCheck::or_common_name : tls::HostCheck::none;
  // Changed files are always read again.
  if (const char* key = port == ZooPort::clients ? "client.certReload" : "sslQuorumReloadCertFiles";
      lower_case(properties.peek(key)) == "true")
    properties.take(key);
  read_versions(properties, prefix, port, tls);
  refuse_other_checks(properties, prefix, port);
  return tls;
}

bool unifies(ZooProperties& properties, const std::string& key, const std::string& prefix) {
  if (!properties.flag(key)) return false;
  const std::string store = prefix + "keyStore.location";
  if (!properties.has(store)) properties.warn(key, "without " + store + ", the port speaks no TLS");
  return properties.has(store);
}

std::optional<tls::Settings> read_quorum_tls(ZooProperties& properties) {
  const bool dials = properties.flag("sslQuorum");
  const bool unified = unifies(properties, "portUnification", "ssl.quorum.");
  if (!dials && !unified) return std::nullopt;
  tls::Settings tls = read_zoo_tls(properties, ZooPort::servers, dials ? "sslQuorum" : "portUnification");
  tls.always_dials = dials;
  tls.accepts_plain = unified;
  if (dials && unified)
    properties.warn("portUnification",
                    "servers still get in without TLS; remove it once all have sslQuorum=true");
  return tls;
}

tls::Settings read_admin_tls(ZooProperties& properties, const std::string& asker) {
  tls::Settings tls;
  tls.verify = properties.demands("admin.needClientAuth");
  ZooProperties copy = properties;
  const bool shared = copy.flag("sslQuorum") || copy.flag("portUnification");
  ZooProperties& keys = shared ? copy : properties;
  read_stores(keys, "ssl.quorum.", asker, tls.verify, tls);
  read_versions(keys, "ssl.quorum.", ZooPort::servers, tls);
  return tls;
}

void read_zoo_access(ZooProperties& properties, Zookeeper& into) {
  const std::string skip = properties.take("skipACL");
  into.skip_acl = skip == "yes";
  if (!into.skip_acl && !skip.empty() && skip != "no" && skip != "false")
    properties.warn("skipACL", "access lists are checked, as in ZooKeeper; only yes skips them");
  into.super_subject = properties.take("X509AuthenticationProvider.superUser");
  read_passwords(properties, into);
  read_zoo_logins(properties, into);
  warn_of_logins(properties);
}

std::optional<std::string> digest_algorithm_named(const std::string& name) {
  constexpr std::pair<std::string_view, const char*> known[] = {{"sha", "SHA1"},
                                                                {"sha1", "SHA1"},
                                                                {"md5", "MD5"},
                                                                {"sha224", "SHA224"},
                                                                {"sha256", "SHA256"},
                                                                {"sha384", "SHA384"},
                                                                {"sha512", "SHA512"},
                                                                {"sha512/224", "SHA512-224"},
                                                                {"sha512/256", "SHA512-256"},
                                                                {"sha3224", "SHA3-224"},
                                                                {"sha3256", "SHA3-256"},
                                                                {"sha3384", "SHA3-384"},
                                                                {"sha3512", "SHA3-512"}};
  std::string plain = lower_case(name);
  std::erase(plain, '-');
  for (const auto& [java, openssl] : known) {
    if (java == plain) return openssl;
  }
  return std::nullopt;
}

}  // namespace quorate::server
