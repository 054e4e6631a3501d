#include "zookeeper/config/zoo_logins.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "config/setting.h"
#include "zookeeper/config/jaas.h"

namespace quorate::server {
namespace {

namespace sasl = api::zookeeper::sasl;

constexpr const char* jaas_key = "java.security.auth.login.config";

std::string option_of(const JaasModule& module, const std::string& name) {
  const auto found = module.options.find(name);
  return found == module.options.end() ? std::string() : found->second;
}

void read_kerberos(ZooProperties& properties, const JaasModule& module, sasl::Settings& into) {
  into.method = sasl::Method::kerberos;
  into.principal = option_of(module, "principal");
  into.keytab = option_of(module, "keyTab");
  for (const std::string_view prefix : {"file://", "file:"}) {
    if (lower_case(into.keytab).starts_with(prefix)) into.keytab.erase(0, prefix.size());
  }
  if (into.principal.empty() || lower_case(option_of(module, "useKeyTab")) != "true")
    properties.fail(jaas_key, "the server's Krb5LoginModule needs useKeyTab=true and a principal");
  const auto java = java_properties();
  if (java.contains("java.security.krb5.realm"))
    properties.fail("java.security.krb5.realm", "is not read; set default_realm in krb5.conf");
  // The library takes the name of its file from the environment alone. No other thread runs yet.
  if (const auto file = java.find("java.security.krb5.conf"); file != java.end())
    setenv("KRB5_CONFIG", file->second.c_str(), 1);
}

// ZooKeeper takes the users from any module. Kafka's pages put them into a PlainLoginModule.
void read_users(ZooProperties& properties, const std::vector<JaasModule>& modules, sasl::Settings& into) {
  constexpr std::string_view prefix = "user_";
  into.method = sasl::Method::digest_md5;
  for (const JaasModule& module : modules) {
    for (const auto& [key, password] : module.options) {
      if (!key.starts_with(prefix)) continue;
      into.passwords[key.substr(prefix.size())] = password;
      if (password.empty()) properties.warn(jaas_key, key + " has an empty password, and can not log in");
    }
  }
  if (into.passwords.empty()) properties.warn(jaas_key, "the server's section has no user_NAME=\"PASSWORD\"");
  if (const std::string key = "SASLAuthenticationProvider.superPassword"; properties.has(key)) {
    const std::string password = properties.take(key);
    if (into.passwords.contains("super")) {
      into.passwords["super"] = password;
    } else {
      properties.warn(key, "counts only if the JAAS file has a user_super, as in ZooKeeper");
    }
  }
}

void read_server_section(ZooProperties& properties, sasl::Settings& into) {
  const std::string section_key = "sasl.serverconfig";
  const bool named = properties.has(section_key);
  const std::string name = named ? properties.take(section_key) : "Server";
  const std::string file = properties.take(jaas_key);
  if (file.empty()) {
    if (named) properties.fail(section_key, std::string("is set, and ") + jaas_key + " is not");
    return;
  }
  const auto sections = read_jaas(file);
  if (!sections) properties.fail(jaas_key, sections.error());
  const auto section = sections->find(name);
  if (section == sections->end() || section->second.empty())
    return properties.warn(jaas_key, file + " has no section " + name + ", so no client can log in by SASL");
  for (const JaasModule& module : section->second) {
    if (module.name.ends_with(".Krb5LoginModule")) return read_kerberos(properties, module, into);
  }
  read_users(properties, section->second, into);
}

void read_sasl(ZooProperties& properties, sasl::Settings& into) {
  read_server_section(properties, into);
  if (const std::string key = "security.auth_to_local"; properties.has(key))
    into.name_rules = properties.take(key);
  // ZooKeeper compares these two to the letter. To take TRUE would give one principal the name of another.
  const auto is_true = [&](const std::string& key) {
    const std::string value = properties.take(key);
    if (!value.empty() && value != "true" && lower_case(value) != "false")
      properties.warn(key, "\"" + value + "\" is false for ZooKeeper, and here; only true switches it on");
    return value == "true";
  };
  into.remove_host = is_true("kerberos.removeHostFromPrincipal");
  into.remove_realm = is_true("kerberos.removeRealmFromPrincipal");
  for (const std::string& key : properties.left("superUser")) {
    if (key == "superUser" || key.starts_with("superUser.")) into.super_users.insert(properties.take(key));
  }
  into.super_users.erase("");
  // Release 0.2 would not know that rule of ZooKeeper, and its replicas would refuse what the others write.
  if (into.passwords.contains("super") && !into.super_users.contains("super"))
    properties.warn(jaas_key, "user_super has only the rights of its own name; superUser=super gives it all");
  into.keep_failed = properties.flag("allowSaslFailedClients");
  if (const std::string key = "letAnySaslUserDoX"; !properties.take(key).empty())
    properties.warn(key, "is not supported: the rights of that name are those of one user");
}

void read_required_schemes(ZooProperties& properties, Zookeeper& into) {
  const bool only_sasl = properties.demands("sessionRequireClientSASLAuth");
  const bool enforced = properties.demands("enforce.auth.enabled");
  auto schemes = split(properties.take("enforce.auth.schemes"), ',');
  if (!only_sasl && !enforced) return;
  const std::string key = only_sasl ? "sessionRequireClientSASLAuth" : "enforce.auth.schemes";
  if (only_sasl) schemes = {"sasl"};
  if (schemes.empty()) properties.fail(key, "is not set, and enforce.auth.enabled needs it");
  for (const std::string& scheme : schemes) {
    if (scheme != "sasl" && scheme != "x509" && scheme != "ip" &&
        (scheme != "digest" || into.digest_algorithm.empty()))
      properties.fail(key, "no client can log in by " + scheme + " here");
  }
  if (std::ranges::any_of(schemes, [](const auto& one) { return one == "ip" || one == "digest"; }))
    properties.warn(key, "every client has an address, and any digest counts as a login: nobody is kept out");
  into.required_schemes = {schemes.begin(), schemes.end()};
  if (into.required_schemes == std::set<std::string>{"sasl"} && into.sasl.method == sasl::Method::none)
    properties.fail(
        key, std::string("asks for SASL, and ") + jaas_key + " names no file with the server's section");
}

void read_audit(ZooProperties& properties, Zookeeper& into) {
  into.audit = properties.demands("audit.enable");
  if (!into.audit) return;
  const std::string writer = properties.take("audit.impl.class");
  if (!writer.empty() && writer != "org.apache.zookeeper.audit.Slf4jAuditLogger" &&
      writer != "org.apache.zookeeper.audit.Log4jAuditLogger")
    properties.fail("audit.impl.class", "is not supported, and ignoring it would leave that record empty");
  if (const std::string file = properties.take("auditlog.file"); !file.empty())
    into.audit_file = std::filesystem::path(properties.take("log.dir")) / file;
}

void read_read_only_mode(ZooProperties& properties, Zookeeper& into) {
  into.read_only_mode = properties.flag("readonlymode.enabled");
  if (!into.read_only_mode) return;
  const std::string local = lower_case(properties.take("localSessionsEnabled"));
  into.read_only_sessions = local == "true" || local == "yes";
  if (!into.read_only_sessions)
    properties.warn("readonlymode.enabled",
                    "as in ZooKeeper, a read-only session needs localSessionsEnabled=true");
}

}  // namespace

void read_zoo_logins(ZooProperties& properties, Zookeeper& into) {
  read_sasl(properties, into.sasl);
  read_required_schemes(properties, into);
  read_audit(properties, into);
  read_read_only_mode(properties, into);
}

}  // namespace quorate::server
