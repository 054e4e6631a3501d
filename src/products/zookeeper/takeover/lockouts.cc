#include "zookeeper/takeover/lockouts.h"

#include <map>
#include <set>

#include <fmt/format.h>

#include "zookeeper/model/znode_model.h"

namespace quorate::server::takeover::zookeeper {

namespace {

// Who has a ticket is known only to the KDC.
std::string sasl_obstacle(const std::string& user, const api::zookeeper::sasl::Settings& sasl) {
  using api::zookeeper::sasl::Method;
  if (sasl.method == Method::none)
    return "rights for the scheme sasl, and no JAAS file has a section for the server; put ZooKeeper's "
           "-Djava.security.auth.login.config into JVMFLAGS";
  if (sasl.method == Method::kerberos || sasl.passwords.contains(user)) return {};
  return "rights for sasl:" + user + ", who is no user of the JAAS file";
}

// Why no client can prove this identity; empty if one can.
std::string obstacle(const Identity& who, const Admission& admission) {
  if (who.scheme == "world") return {};
  if (who.scheme == "sasl") return sasl_obstacle(who.id, admission.sasl);
  if (who.scheme == "x509") {
    if (admission.asks_for_certificates) return {};
    return "rights for the scheme x509, and no port asks for certificates (secureClientPort, "
           "ssl.clientAuth=need)";
  }
  if (who.scheme == "ip") {
    if (network_contains(who.id, who.id.substr(0, who.id.find('/')))) return {};
    return "rights for ip:" + who.id + ", which is not read as an address here";
  }
  if (who.scheme != "digest")
    return "rights for the scheme " + who.scheme + ", by which no client can log in here";
  if (admission.digest_algorithm.empty())
    return "rights for the scheme digest, which DigestAuthenticationProvider.enabled switches off";
  const std::string user = who.id.substr(0, who.id.find(':'));
  if (digest_identity(user, admission.digest_algorithm.c_str()).id.size() == who.id.size()) return {};
  return "rights for a digest that is no hash by " + admission.digest_algorithm +
         "; set DigestAuthenticationProvider.digestAlg as ZooKeeper had it";
}

std::set<std::string> obstacles(const StoredAcl& stored, const Admission& admission) {
  const std::vector<Acl> list = load_acl(stored);
  std::int32_t of_anyone = 0;
  for (const Acl& entry : list) {
    if (entry.identity.scheme == "world") of_anyone |= entry.permissions;
  }
  std::set<std::string> found;
  for (const Acl& entry : list) {
    if ((entry.permissions & ~of_anyone) != 0) found.insert(obstacle(entry.identity, admission));
  }
  found.erase("");
  return found;
}

}  // namespace

std::vector<std::string> lockouts(const PastTree& tree, const Admission& admission) {
  struct Affected {
    std::string_view first;
    std::size_t count = 0;
  };
  std::map<std::string, Affected> by_cause;
  std::map<std::string_view, std::set<std::string>> by_list;
  for (const auto& [path, node] : tree.nodes()) {
    const auto note = [&by_cause, first = std::string_view(path)](const std::string& cause) {
      ++by_cause.try_emplace(cause, Affected{first}).first->second.count;
    };
    if (node.data && node.data->size() > admission.max_request)
      note("more data than a client can write; set jute.maxbuffer as ZooKeeper had it");
    if (!node.acl || !admission.checks_acls) continue;
    const auto [list, fresh] = by_list.try_emplace(*node.acl);
    if (fresh) list->second = obstacles(*node.acl, admission);
    for (const std::string& cause : list->second) note(cause);
  }
  std::vector<std::string> lines;
  lines.reserve(by_cause.size());
  for (const auto& [cause, nodes] : by_cause) {
    lines.push_back(nodes.count == 1
                        ? fmt::format("the node {} has {}", nodes.first, cause)
                        : fmt::format("{} nodes, such as {}, have {}", nodes.count, nodes.first, cause));
  }
  return lines;
}

}  // namespace quorate::server::takeover::zookeeper
