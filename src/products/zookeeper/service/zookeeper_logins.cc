#include "zookeeper/service/zookeeper_logins.h"

#include "zookeeper/model/znode_model.h"

namespace quorate::server {
namespace {

CurrentLogin current_zookeeper_login(const Keyspace& config, const models::Model& /*state*/) {
  return {!config.zookeeper.password.empty() || !config.zookeeper.super_digest.empty()};
}

// The four-letter words need no login, and most of them name znodes, sessions or clients.
NewLogin protect_zookeeper(const Keyspace& asked, const std::string& password,
                           const CurrentLogin& /*of_pool*/) {
  if (!asked.zookeeper.password.empty()) return {};
  NewLogin login{.settings = {"zookeeper.password='" + password + "'"},
                 .how = "Clients log in by the scheme digest, as root:PASSWORD."};
  if (asked.zookeeper.words == Zookeeper().words)
    login.settings.emplace_back("zookeeper.words=['ruok', 'isro', 'srvr', 'mntr']");
  return login;
}

}  // namespace

const Logins zookeeper_logins{&current_zookeeper_login, &protect_zookeeper};

std::set<std::string> required_proofs(const Zookeeper& config) {
  if (config.password.empty()) return config.required_schemes;
  const auto root =
      models::znode::digest_identity("root:" + config.password, config.digest_algorithm.c_str());
  std::set<std::string> proofs{"digest:" + root.id};
  if (!config.super_digest.empty()) proofs.insert("digest:" + config.super_digest);
  return proofs;
}

}  // namespace quorate::server
