#include "zookeeper/config/zoo_server_logins.h"

#include <algorithm>
#include <utility>

#include "net/login.h"
#include "zookeeper/config/jaas.h"

namespace quorate::server {
namespace {

constexpr const char* servers_enable_key = "quorum.auth.enableSasl";
constexpr const char* servers_send_key = "quorum.auth.learnerRequireSasl";
constexpr const char* servers_demand_key = "quorum.auth.serverRequireSasl";

using LoginOptions = std::map<std::string, std::string>;

// Nothing if the section has another module than that of passwords.
std::optional<LoginOptions> password_options(const ZooProperties& properties, const JaasSections& sections,
                                             const std::string& name) {
  const auto section = sections.find(name);
  if (section == sections.end() || section->second.empty())
    properties.fail(servers_enable_key, "needs the section " + name + " in the JAAS file");
  LoginOptions options;
  for (const JaasModule& module : section->second) {
    if (module.name != "org.apache.zookeeper.server.auth.DigestLoginModule") return std::nullopt;
    for (const auto& [key, value] : module.options) options[key] = value;
  }
  return options;
}

JaasSections login_sections(const ZooProperties& properties) {
  const std::string key = "java.security.auth.login.config";
  const std::string location = ZooProperties(properties).take(key);  // the logins of clients need it too
  if (location.empty())
    properties.fail(servers_enable_key, "needs a JAAS file: set -D" + key + " in JVMFLAGS");
  auto sections = read_jaas(location);
  if (!sections) properties.fail(key, sections.error());
  return *std::move(sections);
}

// Servers speak no Kerberos to each other. Their certificates prove as much, if only servers get such.
void replace_tickets(ZooProperties& properties, const Config& config, bool demanded) {
  const std::string what = "servers log in at each other with DigestLoginModule only, not with Kerberos. ";
  const std::string way =
      "Set sslQuorum=true with certificates, or give both JAAS sections a DigestLoginModule with a password";
  if (config.peer_tls && config.peer_tls->demands_certificates()) {
    properties.warn(servers_enable_key, what + "Every certificate that ssl.quorum.trustStore trusts gets in");
  } else if (demanded) {
    properties.fail(servers_send_key, what + way);
  } else {
    properties.warn(servers_enable_key, what + way);
  }
}

}  // namespace

void read_server_logins(ZooProperties& properties, Config& config) {
  const auto section = [&](const char* key, const char* usual) {
    const std::string name = properties.take(key);
    return name.empty() ? usual : name;
  };
  const std::string accepts = section("quorum.auth.server.saslLoginContext", "QuorumServer");
  const std::string dials = section("quorum.auth.learner.saslLoginContext", "QuorumLearner");
  (void)properties.take("quorum.auth.kerberos.servicePrincipal");
  const bool enabled = properties.flag(servers_enable_key);
  const bool sends = properties.flag(servers_send_key);
  net::Secrets secrets{.required = properties.flag(servers_demand_key)};
  if (secrets.required && !sends)
    properties.fail(servers_demand_key, std::string("needs ") + servers_send_key + "=true");
  if (sends && !enabled)
    properties.fail(servers_send_key, std::string("needs ") + servers_enable_key + "=true");
  // A standalone server needs no JAAS file. It may still have to dial the members of an ensemble that
  // shrinks.
  if (!enabled || (config.listen_peers.empty() && !properties.has("java.security.auth.login.config"))) return;

  const JaasSections sections = login_sections(properties);
  if (config.listen_peers.empty() && !(sections.contains(accepts) && sections.contains(dials))) return;
  const auto users = password_options(properties, sections, accepts);
  auto own = password_options(properties, sections, dials);
  if (!users || !own) return replace_tickets(properties, config, sends && !config.listen_peers.empty());
  constexpr std::string_view user_prefix = "user_";
  for (const auto& [key, password] : *users) {
    if (!key.starts_with(user_prefix)) continue;
    if (password.empty())
      properties.fail(servers_enable_key,
                      "the JAAS section " + accepts + " has an empty password for " + key);
    secrets.passwords[key.substr(user_prefix.size())] = password;
  }
  if (secrets.passwords.empty())
    properties.fail(servers_enable_key, "the JAAS section " + accepts + " needs a user_NAME=\"PASSWORD\"");
  if (sends) {
    secrets.name = (*own)["username"];
    secrets.password = (*own)["password"];
    if (secrets.name.empty() || secrets.password.empty())
      properties.fail(servers_send_key, "the JAAS section " + dials + " needs a username and a password");
  }
  config.peer_secrets = std::make_shared<const net::Secrets>(std::move(secrets));
}

}  // namespace quorate::server
