// Who may log in by SASL, and who must. ZooKeeper's names for the settings are in brackets.
#pragma once

#include <map>
#include <set>
#include <string>

namespace quorate::api::zookeeper::sasl {

using Passwords = std::map<std::string, std::string>;  // by user

// As in ZooKeeper, a server has one mechanism.
enum class Method { none, digest_md5, kerberos };

struct Settings {
  Method method = Method::none;
  Passwords passwords = {};
  std::string principal = {};  // the server's own
  std::string keytab = {};     // empty: the system's

  std::string name_rules = "DEFAULT";  // (security.auth_to_local)
  bool remove_host = false;            // (kerberos.removeHostFromPrincipal)
  bool remove_realm = false;           // (kerberos.removeRealmFromPrincipal)

  std::set<std::string> super_users = {};  // (superUser) may do everything
  bool keep_failed = false;                // (allowSaslFailedClients) who fails goes on without a name
};

}  // namespace quorate::api::zookeeper::sasl
