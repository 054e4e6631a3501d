#include "server/pool/joining.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "config/keyspace_text.h"
#include "config/reachable.h"
#include "core/id_text.h"
#include "joining/marks.h"
#include "net/seeds.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

// Where the cluster is on this machine, the node takes an address of the loopback network for itself. Then
// every keyspace has the same port at all nodes, as among real machines.
void fill_in(Config& config, NodeId self, bool local) {
  const auto byte = [self](unsigned at) { return 1 + (self.value >> (8 * at)) % 254; };
  if (config.pool.host.empty())
    config.pool.host = local ? fmt::format("127.{}.{}.{}", byte(0), byte(1), byte(2)) : own_address();
  if (config.name.empty()) {
    std::array<char, 65> name{};
    const bool named = !local && ::gethostname(name.data(), name.size() - 1) == 0;
    config.name = named ? name.data() : "n-" + to_hex(self).substr(6);
  }
  const net::Address own{config.pool.host, config.pool.peer_port, config.peer_tls.has_value()};
  if (config.listen_peers.empty()) config.listen_peers = {own};  // a pod listens at every address
  config.peer_urls = {net::to_url(own)};
}

std::expected<Joined, std::string> as_before(Config& config, const runtime::Identity& kept) {
  auto seed = joining::kept_seed(config.data);
  if (!seed) {
    return std::unexpected(
        "data directory " + config.data +
        " belongs to a node that a configuration or etcd's flags have "
        "started, or its pool.seed is lost. Start it as before, or give --join an empty directory");
  }
  const auto own = std::ranges::find(seed->nodes, kept.node, &cluster::NodeRow::id);
  if (own != seed->nodes.end() && config.name.empty()) config.name = own->machine.name;
  // The node may have moved since it joined, so today's seeds tell whether its cluster is on this machine.
  bool local = own != seed->nodes.end() && is_loopback(own->machine.host);
  const auto seeds = net::expand_seeds(config.pool.seeds, config.peer_tls.has_value());
  if (!seeds && !seeds.error().passing) return std::unexpected("--join: " + seeds.error().words);
  if (seeds) {
    local = std::ranges::all_of(
        *seeds, [](const net::Address& each) { return is_loopback(each.ip.empty() ? each.host : each.ip); });
  }
  fill_in(config, kept.node, local);
  config.cluster = kept.token;
  return Joined{kept, *std::move(seed)};
}

}  // namespace

joining::Terms terms_of(const Config& config) {
  const bool demanded = config.peer_tls && config.peer_tls->demands_certificates() &&
                        !config.peer_tls->ca.empty() && config.make_peer_certificate.empty() &&
                        std::ranges::all_of(config.listen_peers, &net::Address::tls);
  return {config.cluster, joining::policy_of(config.peer_tls, demanded), "`quorate node token` prints it",
          config.peer_tls && config.peer_tls->verify ? config.peer_tls->crl : std::string()};
}

std::expected<void, std::string> check_pooled_log(const Config& config) {
  const std::string log = config.log_directory.empty() ? config.data + "/log" : config.log_directory;
  if (!joining::has_lost_its_log(config.data, log)) return {};
  return std::unexpected("this node was in a pool, and its log in " + log +
                         " is gone. Bring it back. Or remove this member, and let it join as a new one");
}

std::expected<Joined, std::string> join_pool(Config& config, const runtime::DataDirectory& directory,
                                             const std::shared_ptr<tls::Context>& dial_tls) {
  if (const auto& kept = directory.identity()) return as_before(config, *kept);
  if (config.pool.token.empty() && !config.peer_tls)
    return std::unexpected(
        "a new node needs --token, which `quorate node token` prints, or a certificate of the cluster's CA");
  const auto describe = [&config](NodeId self, const std::string& key, bool local) {
    fill_in(config, self, local);
    return machine_of(config, self, key);
  };
  auto joined = joining::join(
      {config.data, config.pool.seeds, config.pool.token, dial_tls, describe, "--join", "--token"});
  if (!joined) return joined;
  config.cluster = joined->identity.token;
  spdlog::info("joined cluster {:x} as node {}, at {}", joined->identity.cluster.value, config.name,
               config.pool.host);
  return joined;
}

}  // namespace quorate::server
