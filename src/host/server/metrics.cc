#include "server/metrics.h"

#include <algorithm>
#include <array>
#include <iterator>

#include <fmt/format.h>

#include "admin/prometheus.h"
#include "cluster/pool.h"
#include "observatory/certificates.h"
#include "server/service.h"

namespace quorate::server {
namespace {

using admin::write_durations;
using admin::write_head;

// `label` is etcd's name for the peer.
template <class Value>
void write_per_peer(std::string& out, const std::vector<net::Peers::PeerStatus>& peers, const char* name,
                    const std::string& label, const char* type, const char* help, Value&& value) {
  write_head(out, name, type, help);
  for (const auto& peer : peers) {
    fmt::format_to(std::back_inserter(out), "{}{{{}=\"{:x}\"}} {}\n", name, label, peer.id.value,
                   value(peer));
  }
}

void write_pool_metrics(std::string& out, const cluster::Pool& pool) {
  const cluster::Atlas& atlas = pool.atlas();
  std::array<std::size_t, 3> nodes{};
  for (const auto& [id, row] : atlas.nodes()) {
    if (row.duty != cluster::Duty::removed)
      ++nodes[pool.pulse().dead(id) ? 2 : pool.pulse().alive(id) ? 0 : 1];
  }
  write_head(out, "quorate_pool_nodes", "gauge", "Nodes of the pool, by what this node believes of them.");
  for (std::size_t at = 0; const char* state : {"alive", "suspect", "dead"})
    fmt::format_to(std::back_inserter(out), "quorate_pool_nodes{{state=\"{}\"}} {}\n", state, nodes[at++]);

  std::array<std::size_t, 3> keyspaces{};
  for (const auto& [serial, row] : atlas.keyspaces()) {
    const auto lost = std::ranges::count_if(row.seats, [&](const cluster::Seat& seat) {
      return seat.stage == cluster::Stage::voting && pool.pulse().dead(atlas.node_of(seat.id));
    });
    ++keyspaces[row.moving() ? 1 : lost != 0 ? 2 : 0];
  }
  write_head(out, "quorate_pool_keyspaces", "gauge", "Keyspaces of the pool, and its directory.");
  for (std::size_t at = 0; const char* state : {"whole", "moving", "short"}) {
    fmt::format_to(std::back_inserter(out), "quorate_pool_keyspaces{{state=\"{}\"}} {}\n", state,
                   keyspaces[at++]);
  }
}

}  // namespace

void write_node_metrics(std::string& out, const Premises& premises) {
  const runtime::Node& node = premises.node;
  const cluster::Pool* pool = premises.pool;
  write_certificate_metrics(out, premises.node_config, premises.config);
  using Peer = net::Peers::PeerStatus;
  const char* name = "etcd_disk_wal_fsync_duration_seconds";
  write_head(out, name, "histogram", "Time to write and flush a batch of the log.");
  write_durations(out, name, "", node.flush_times());
  name = "etcd_disk_backend_commit_duration_seconds";
  // etcd commits little at a time, and waits for it. Here much is written at once, and nobody waits: the
  // usual alerts hold for the time that a part of it takes.
  write_head(out, name, "histogram", "Time to write a MiB of the state to disk.");
  write_durations(out, name, "", node.state_flush_times_a_mib());
  name = "quorate_state_flush_duration_seconds";
  write_head(out, name, "histogram", "Time to write the changed state to disk; the log is cut behind it.");
  write_durations(out, name, "", node.state_flush_times());
  const auto log = node.log_stats();
  write_head(out, "quorate_log_live_bytes", "gauge", "Bytes of the log that a restart would read.");
  fmt::format_to(std::back_inserter(out), "quorate_log_live_bytes {}\n", log.live_bytes);
  write_head(out, "etcd_disk_wal_write_bytes_total", "gauge", "Bytes written to the log since the start.");
  fmt::format_to(std::back_inserter(out), "etcd_disk_wal_write_bytes_total {}\n", log.appended_bytes);
  write_head(out, "quorate_log_segments", "gauge", "Files of the log, those kept for reuse included.");
  fmt::format_to(std::back_inserter(out), "quorate_log_segments {}\n", log.segments);

  write_head(out, "quorate_bytes_on_disk", "gauge", "Bytes of log and state, of all keyspaces of the node.");
  fmt::format_to(std::back_inserter(out), "quorate_bytes_on_disk {}\n", node.bytes_on_disk());
  write_head(out, "quorate_low_on_space", "gauge",
             "1 if the disk is so full that the node refuses new data.");
  fmt::format_to(std::back_inserter(out), "quorate_low_on_space {}\n", node.low_on_space() ? 1 : 0);

  write_head(out, "quorate_reactors", "gauge", "Threads that serve keyspaces; node.cores bounds them.");
  fmt::format_to(std::back_inserter(out), "quorate_reactors {}\n", node.lanes().all().size());

  const auto peers = node.peers();
  write_per_peer(out, peers, "etcd_network_active_peers",
                 fmt::format("Local=\"{:x}\",Remote", node.id().value), "gauge",
                 "1 if the peer is connected.", [](const Peer& peer) { return peer.connected ? 1 : 0; });
  write_per_peer(out, peers, "etcd_network_peer_sent_bytes_total", "To", "counter", "Bytes sent to the peer.",
                 [](const Peer& peer) { return peer.traffic.sent_bytes; });
  write_per_peer(out, peers, "etcd_network_peer_received_bytes_total", "From", "counter",
                 "Bytes received from the peer.",
                 [](const Peer& peer) { return peer.traffic.received_bytes; });
  write_per_peer(out, peers, "etcd_network_peer_sent_failures_total", "To", "counter",
                 "Messages dropped because the peer was disconnected or its queue was full.",
                 [](const Peer& peer) { return peer.traffic.dropped_frames; });
  write_per_peer(out, peers, "quorate_peer_round_trip_seconds", "To", "gauge",
                 "Latest round-trip time to the peer.",
                 [](const Peer& peer) { return static_cast<double>(peer.round_trip.count()) / 1e6; });
  name = "etcd_network_peer_round_trip_time_seconds";
  write_head(out, name, "histogram", "Round-trip times to the peer.");
  for (const auto& peer : peers)
    write_durations(out, name, fmt::format("To=\"{:x}\"", peer.id.value), peer.round_trips);

  write_head(out, "quorate_keyspace_info", "gauge", "The keyspace this port serves.");
  fmt::format_to(std::back_inserter(out), "quorate_keyspace_info{{name=\"{}\",protocol=\"{}\"}} 1\n",
                 premises.config.name,
                 premises.log != nullptr ? premises.log->protocol_name() : premises.config.protocol);
  if (pool != nullptr && pool->founded()) write_pool_metrics(out, *pool);
}

// The alerts and the dashboard know a member of any keyspace by these five.
void write_member_metrics(std::string& out, const Premises& premises, std::uint64_t leader_changes) {
  write_node_metrics(out, premises);
  admin::write_process_metrics(out);
  if (premises.log == nullptr) return;
  const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
    admin::write_metric(out, name, type, help, static_cast<double>(value));
  };
  const auto status = premises.log->status();
  put("etcd_server_has_leader", "gauge", "1 if a leader is known.", !status.leader.none());
  put("etcd_server_is_leader", "gauge", "1 if this member leads.", status.is_leader);
  put("quorate_rejoining", "gauge",
      "1 while this member recovers the entries of its damaged log from other members.", status.rejoining);
  put("etcd_server_leader_changes_seen_total", "counter", "Leader changes seen since the start.",
      leader_changes);
  put("etcd_server_proposals_pending", "gauge", "Operations without an outcome.", status.pending);
}

}  // namespace quorate::server
