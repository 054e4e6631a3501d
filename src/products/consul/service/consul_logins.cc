#include "consul/service/consul_logins.h"

#include <toml++/toml.h>

#include "consul/service/consul_config.h"

namespace quorate::server {
namespace {

CurrentLogin current_consul_login(const Keyspace& config, const models::Model& /*state*/) {
  return {config.consul->acl};
}

// Without a first token, whoever calls acl/bootstrap first would own the keyspace.
NewLogin protect_consul(const Keyspace& asked, const std::string& password, const CurrentLogin& /*of_pool*/) {
  const Consul& consul = *asked.consul;
  const bool has_acl_table = toml::parse(asked.table)["consul"]["acl"].is_table();
  if ((has_acl_table && !consul.acl) || !consul.initial_management_token.empty()) return {};
  NewLogin login{.settings = {"consul.acl.initial_management_token='" + password + "'"},
                 .how = "ACLs are on, and the password is the first management token."};
  if (!has_acl_table) login.settings.emplace_back("consul.acl.default_policy=deny");
  return login;
}

}  // namespace

const Logins consul_logins{&current_consul_login, &protect_consul};

}  // namespace quorate::server
