#include "etcd/api/metrics.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "admin/prometheus.h"
#include "etcd/api/maintenance.h"

namespace quorate::api::etcd {

using admin::write_durations, admin::write_head, admin::write_metric;

namespace {

struct Name {
  std::string_view service, method;
};
Name split(std::string_view path) {  // "/service/method"
  const auto slash = path.rfind('/');
  return {path.substr(1, slash - 1), path.substr(slash + 1)};
}
const char* type_of(const http::Method& method) {
  if (method.client_streams) return "bidi_stream";
  return method.server_streams ? "server_stream" : "unary";
}
// How long these take says nothing of the server, and would raise etcd's alert of slow requests.
bool waits_by_design(const http::Method& method) {
  return method.client_streams || method.server_streams || method.path == "/v3lockpb.Lock/Lock" ||
         method.path == "/v3electionpb.Election/Campaign";
}

}  // namespace

void CallMetrics::handled(const http::Method& method, http::Code code, std::chrono::nanoseconds took) {
  auto& m = of(method);
  ++m.handled[static_cast<std::size_t>(code)];
  const double seconds = std::chrono::duration<double>(took).count();
  std::size_t i = 0;
  while (i < bounds.size() && seconds > bounds[i]) ++i;
  ++m.buckets[i];
  m.sum += took;
}

void CallMetrics::asked(std::string_view version, bool stream) {
  const auto usual = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || c == '.' || c == '-';
  };
  if (version.empty() || version.size() > 32 || !std::ranges::all_of(version, usual)) version = "unknown";
  auto known = std::ranges::find(versions_, version, &PerVersion::version);
  if (known == versions_.end() && versions_.size() == most_versions) known = std::prev(known);
  if (known == versions_.end()) known = versions_.insert(known, {std::string(version)});
  ++known->requests[stream ? 1 : 0];
}

void CallMetrics::write(std::string& out, const Router& router) const {
  const PerMethod uncalled;
  const auto each = [&](auto&& f) {
    for (const auto& endpoint : router.endpoints()) {
      const auto& counts = methods_[endpoint->method.number];
      const auto name = split(endpoint->method.path);
      f(fmt::format("grpc_service=\"{}\",grpc_method=\"{}\",grpc_type=\"{}\"", name.service, name.method,
                    type_of(endpoint->method)),
        counts ? *counts : uncalled, endpoint->method);
    }
  };
  auto to = std::back_inserter(out);
  write_head(out, "etcd_server_client_requests_total", "counter", "Requests, by the clients' version.");
  for (const auto& [version, requests] : versions_) {
    for (const std::size_t stream : {0, 1}) {
      fmt::format_to(to, "etcd_server_client_requests_total{{type=\"{}\",client_api_version=\"{}\"}} {}\n",
                     stream == 0 ? "unary" : "stream", version, requests[stream]);
    }
  }
  write_head(out, "grpc_server_started_total", "counter", "RPCs begun.");
  each([&](const std::string& labels, const PerMethod& m, const http::Method&) {
    fmt::format_to(to, "grpc_server_started_total{{{}}} {}\n", labels, m.started);
  });
  write_head(out, "grpc_server_msg_received_total", "counter", "Messages received in RPCs.");
  each([&](const std::string& labels, const PerMethod&, const http::Method& method) {
    fmt::format_to(to, "grpc_server_msg_received_total{{{}}} {}\n", labels, method.messages.received);
  });
  write_head(out, "grpc_server_msg_sent_total", "counter", "Messages sent in RPCs.");
  each([&](const std::string& labels, const PerMethod&, const http::Method& method) {
    fmt::format_to(to, "grpc_server_msg_sent_total{{{}}} {}\n", labels, method.messages.sent);
  });
  // Zeros too: rate() would miss the errors with which a series begins.
  write_head(out, "grpc_server_handled_total", "counter", "RPCs ended, by code.");
  each([&](const std::string& labels, const PerMethod& m, const http::Method&) {
    for (std::size_t code = 0; code < m.handled.size(); ++code) {
      fmt::format_to(to, "grpc_server_handled_total{{{},grpc_code=\"{}\"}} {}\n", labels,
                     http::to_string(static_cast<http::Code>(code)), m.handled[code]);
    }
  });
  write_head(out, "grpc_server_handling_seconds", "histogram",
             "Time from the head of a unary request to its answer. Lock and Campaign are left out.");
  each([&](const std::string& labels, const PerMethod& m, const http::Method& method) {
    if (m.started == 0 || waits_by_design(method)) return;
    std::uint64_t cumulative = 0;
    for (std::size_t i = 0; i < bounds.size(); ++i) {
      cumulative += m.buckets[i];
      fmt::format_to(to, "grpc_server_handling_seconds_bucket{{{},le=\"{}\"}} {}\n", labels, bounds[i],
                     cumulative);
    }
    cumulative += m.buckets.back();
    fmt::format_to(to, "grpc_server_handling_seconds_bucket{{{},le=\"+Inf\"}} {}\n", labels, cumulative);
    fmt::format_to(to, "grpc_server_handling_seconds_sum{{{}}} {}\n", labels,
                   std::chrono::duration<double>(m.sum).count());
    fmt::format_to(to, "grpc_server_handling_seconds_count{{{}}} {}\n", labels, cumulative);
  });
}

namespace {

// The names are etcd's, and so are the types, though a number of applied entries is no gauge.
class ServerMetrics {
 public:
  ServerMetrics(std::string& out, Core& core) : out_(out), core_(core) {}

  void write() {
    member();
    proposals();
    store();
    leases();
    watches();
    maintenance();
  }

 private:
  template <class Number>
  void gauge(std::string_view name, std::string_view help, Number value) {
    write_metric(out_, name, "gauge", help, static_cast<double>(value));
  }
  template <class Number>
  void counter(std::string_view name, std::string_view help, Number value) {
    write_metric(out_, name, "counter", help, static_cast<double>(value));
  }
  void label(std::string_view name, std::string_view help, std::string_view label, std::string_view value) {
    write_head(out_, name, "gauge", help);
    fmt::format_to(std::back_inserter(out_), "{}{{{}=\"{}\"}} 1\n", name, label, value);
  }

  void member() {
    gauge("etcd_server_has_leader", "1 if a leader is known.", status_.leader.none() ? 0 : 1);
    gauge("quorate_rejoining",
          "1 while this member recovers the entries of its damaged log from other members.",
          status_.rejoining ? 1 : 0);
    gauge("etcd_server_is_leader", "1 if this member leads.", status_.is_leader ? 1 : 0);
    gauge("etcd_server_is_learner", "1 if this member is a learner.", core_.backend().head().learner ? 1 : 0);
    counter("etcd_server_leader_changes_seen_total", "Leader changes seen since the start.",
            counters_.leader_changes);
    label("etcd_server_version", "Always 1. The label holds the version.", "server_version", server_version);
    label("etcd_cluster_version", "Always 1. The label holds the version.", "cluster_version",
          std::string_view(cluster_version).substr(0, 3));
    label("etcd_server_id", "Always 1. The label holds the member ID in hexadecimal.", "server_id",
          fmt::format("{:x}", status_.self.value));
  }

  void proposals() {
    gauge("etcd_server_proposals_committed_total", "Highest committed index.", status_.committed.value);
    gauge("etcd_server_proposals_applied_total", "Highest applied index.", status_.applied.value);
    gauge("etcd_server_proposals_pending", "Operations without an outcome.", status_.pending);
    counter("etcd_server_proposals_failed_total", "Operations that failed.", counters_.proposals_failed);
    counter("etcd_server_slow_apply_total",
            "Times that a committed entry was still not applied after 100 ms.", status_.slow_applies);
    counter("etcd_server_read_indexes_failed_total", "Linearizable reads that failed.",
            counters_.reads_failed);
    counter("etcd_server_slow_read_indexes_total", "Of these, those that got no answer in time.",
            counters_.reads_timed_out);
  }

  void store() {
    const auto bytes = core_.state_bytes();
    gauge("etcd_server_quota_backend_bytes",
          "The quota in bytes. Without a quota, the space that the disk allows.",
          core_.backend().most_state_bytes());
    gauge("etcd_mvcc_db_total_size_in_bytes",
          "Bytes of keys and values in all kept revisions. The quota limits this size.", bytes);
    gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same.", bytes);
    gauge("etcd_debugging_mvcc_db_total_size_in_bytes", "Former name of etcd_mvcc_db_total_size_in_bytes.",
          bytes);
    gauge("etcd_debugging_mvcc_current_revision", "Revision of the store.", store_.revision);
    gauge("etcd_debugging_mvcc_compact_revision", "Compacted revision.", store_.compact_revision);
    gauge("etcd_debugging_mvcc_keys_total", "Live keys.", store_.keys);
    for (const auto& [name, help, value] :
         {std::tuple("range_total", "Ranges read at this member.", did_.ranges),
          std::tuple("put_total", "Puts applied, those in transactions included.", did_.puts),
          std::tuple("delete_total", "Deletions applied. A range counts once.", did_.deletions),
          std::tuple("txn_total", "Transactions.", did_.transactions)}) {
      counter("etcd_mvcc_" + std::string(name), help, value);
      counter("etcd_debugging_mvcc_" + std::string(name), help, value);
    }
    gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values that were put.",
          did_.put_bytes);
    counter("etcd_debugging_mvcc_db_compaction_keys_total", "Revisions of keys that compactions removed.",
            did_.events_compacted);
  }

  void leases() {
    gauge("quorate_leases", "Leases alive.", store_.leases);
    counter("etcd_debugging_lease_granted_total", "Leases granted.", did_.leases_granted);
    counter("etcd_debugging_lease_renewed_total", "Leases kept alive.", did_.leases_renewed);
    counter("etcd_debugging_lease_revoked_total", "Leases that ended, by request or by time.",
            did_.leases_revoked + did_.leases_expired);
    counter("etcd_debugging_server_lease_expired_total", "Leases that ended by time.", did_.leases_expired);
  }

  void watches() {
    gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", store_.watchers);
    gauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams.", counters_.watch_streams);
    counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", counters_.watch_events);
  }

  void maintenance() {
    gauge("etcd_disk_defrag_inflight", "1 while a defragmentation is under way.",
          counters_.defragmenting ? 1 : 0);
    constexpr std::string_view name = "etcd_disk_backend_defrag_duration_seconds";
    write_head(out_, name, "histogram", "How long defragmentations took.");
    write_durations(out_, name, "", counters_.defragmentations);
  }

  std::string& out_;
  Core& core_;
  const Core::Counters& counters_ = core_.counters;
  const replica::Replica::Status status_ = core_.backend().status();
  const models::etcd::Statistics store_ = core_.backend().statistics();
  const models::etcd::Activity did_ = core_.model().activity();
};

}  // namespace

void write_server_metrics(std::string& out, Core& core) {
  ServerMetrics(out, core).write();
  admin::write_process_metrics(out);
  core.backend().write_metrics(out);
}

}  // namespace quorate::api::etcd
