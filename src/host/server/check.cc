#include "server/check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "config/changed_settings.h"
#include "config/declared_settings.h"
#include "config/reachable.h"
#include "server/models.h"
#include "server/replicas.h"

namespace quorate::server {
namespace {

std::string tls_objection(const std::optional<tls::Settings>& settings) {
  if (!settings) return {};
  const auto context = tls::Context::open(tls::Side::server, *settings);
  return context ? "" : context.error();
}

std::expected<void, std::string> check_addresses(const Config& config) {
  std::vector<std::pair<net::Address, std::string>> taken;
  for (const net::Address& address : config.listen_peers) taken.emplace_back(address, "other nodes");
  for (const Keyspace& keyspace : config.keyspaces) {
    for (const auto* addresses : {&keyspace.listen, &keyspace.listen_metrics}) {
      for (const net::Address& address : *addresses) {
        const auto other =
            std::ranges::find_if(taken, [&](const auto& each) { return same_port(each.first, address); });
        if (other != taken.end()) {
          return std::unexpected("keyspace '" + keyspace.name + "': " + net::to_string(address) +
                                 " is also where this node listens for " + other->second);
        }
        taken.emplace_back(address, "keyspace '" + keyspace.name + "'");
      }
    }
  }
  return {};
}

}  // namespace

bool same_port(const net::Address& one, const net::Address& other) {
  if (!one.path.empty() || !other.path.empty()) return one.path == other.path;
  if (one.port != other.port || one.port == 0) return false;
  const auto bound = [](const std::string& host) { return host == "localhost" ? "127.0.0.1" : host; };
  if (one.host.contains(':') != other.host.contains(':')) return false;  // IPv6 beside IPv4
  return bound(one.host) == bound(other.host) || is_wildcard(one.host) || is_wildcard(other.host);
}

std::expected<void, std::string> check_keyspace(const Keyspace& keyspace, const Config& node) {
  const Shares any_shares{.memory = {}, .descriptors = {}, .cache = nullptr, .node = &node};
  if (const auto replica = replica_config(keyspace, any_shares); !replica)
    return std::unexpected(replica.error());
  const std::string head = "keyspace '" + keyspace.name + "': ";
  for (const std::string& why : {keyspace.make_certificate.empty() ? tls_objection(keyspace.tls) : "",
                                 tls_objection(keyspace.metrics_tls)}) {
    if (!why.empty()) return std::unexpected(head + "TLS: " + why);
  }
  const auto objection = (*find_data_model(keyspace.model))->objection;
  if (objection == nullptr || keyspace.far.witness) return {};
  if (const std::string why = objection(keyspace); !why.empty()) return std::unexpected(head + why);
  return {};
}

std::expected<void, std::string> check_config(const Config& config) {
  if (const std::string why = config.make_peer_certificate.empty() ? tls_objection(config.peer_tls) : "";
      !why.empty())
    return std::unexpected("TLS between nodes: " + why);
  auto checked = check_addresses(config);
  for (const Keyspace& keyspace : config.keyspaces) {
    if (checked) checked = check_keyspace(keyspace, config);
    if (const auto idle = keys_without_effect(keyspace); checked && !idle.empty())
      checked =
          std::unexpected("keyspace '" + keyspace.name + "': " + has_no_effect(idle.front(), keyspace.model));
  }
  if (!checked) return std::unexpected(with_place(checked.error(), config.source));
  return {};
}

}  // namespace quorate::server
