#include "zookeeper/service/zoo_reports.h"

#include <algorithm>

#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "zookeeper/service/zoo_members.h"

namespace quorate::server {
namespace {

std::vector<api::zookeeper::ServerFacts> facts_of_servers(const Served& served, const std::string& text,
                                                          const Membership& membership) {
  std::vector<api::zookeeper::ServerFacts> all;
  const auto peers = served.node.peers();
  // The first leader has yet to write the list.
  const ZooServers servers =
      parse_zoo_servers(text.empty() ? served.config.zookeeper.servers : text).value_or(ZooServers());
  for (const auto& [number, line] : servers) {
    auto& facts = all.emplace_back(api::zookeeper::ServerFacts{
        .number = number,
        .host = line.peer.host,
        .quorum_port = line.peer.port,
        .election_port = line.election_port,
        .client_address = line.client ? net::to_string(*line.client) : std::string(),
        .observer = line.observer});
    for (const Member& member : membership.members) {
      if (server_number(member.id) != number) continue;
      facts.votes = membership.votes(member.id);
      facts.connected = std::ranges::any_of(
          peers, [&](const auto& peer) { return peer.id == member.id && peer.connected; });
    }
  }
  return all;
}

}  // namespace

api::zookeeper::NodeFacts facts_of(const Served& served, const std::string& servers,
                                   const Listeners& listeners) {
  const auto status = served.keyspace.status();
  const std::uint64_t log = served.node.log_stats().live_bytes;
  const std::uint64_t state = served.keyspace.engine().bytes_on_disk();
  const bool apart = !served.node_config.log_directory.empty();
  const auto& sent = served.keyspace.replica().snapshots_sent();
  return {.number = server_number(served.keyspace.self()),
          .servers = facts_of_servers(served, servers, status.membership),
          .catching_up = status.rejoining,
          .data_bytes = apart ? state : state + log,
          .log_bytes = apart ? log : state + log,
          .snapshots = served.node.state_flush_times(),
          .handshakes = listeners.handshakes().under_way,
          .failed_handshakes = listeners.handshakes().failed,
          .sent = sent.delivered,
          .sending = {.count = sent.begun,
                      .sum = static_cast<double>(sent.at_once),
                      .least = sent.begun == 0 ? 0. : 1.,  // the first was alone
                      .most = static_cast<double>(sent.most_at_once)}};
}

void note_leader(const Served& served, api::zookeeper::Port& port) {
  const NodeId leader = served.keyspace.leader();
  port.counts.leadership.note(!leader.none(), leader == served.keyspace.self(),
                              port.model().statistics().applied.changes);
}

void write_request_times(std::string& out, const api::zookeeper::Counts& counts) {
  const char* name = "quorate_zookeeper_request_duration_seconds";
  quorate::admin::write_head(out, name, "histogram", "Time from the arrival of a request to its answer.");
  quorate::admin::write_durations(out, name, "kind=\"read\"", counts.reads);
  quorate::admin::write_durations(out, name, "kind=\"update\"", counts.updates);
}

http::Access::Rules page_rules(const Served& served) {
  return {.origins = served.config.cors,
          .names = served.node_config.peer_urls,
          .hosts = served.config.hosts,
          .setting = "admin.cors of zoo.cfg, or in keyspace.cors"};
}

std::expected<void, std::string> listen_for_tools(const Served& served, Listeners& listeners,
                                                  http::Handler& admin, http::Handler& prometheus,
                                                  http::Limits limits) {
  const Zookeeper& config = served.config.zookeeper;
  const auto listen = [&](const std::vector<net::Address>& addresses, http::Handler& handler,
                          const char* whom) -> std::expected<void, std::string> {
    for (const auto& address : addresses) {
      auto listening = listeners.listen(address, handler, whom, limits);
      if (listening) continue;
      if (!config.metrics_may_fail) return listening;
      spdlog::warn("{}; it goes on without", listening.error());
    }
    return {};
  };
  limits.head_timeout = http::Limits().head_timeout;
  if (auto listening = listen(config.listen_prometheus, prometheus, "metrics"); !listening) return listening;
  if (config.tuning.admin_idle_timeout) limits.idle_timeout = *config.tuning.admin_idle_timeout;
  return listen(served.config.listen_metrics, admin, "commands and metrics");
}

}  // namespace quorate::server
