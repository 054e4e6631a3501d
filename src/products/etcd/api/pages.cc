#include "etcd/api/pages.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "admin/prometheus.h"
#include "etcd/api/maintenance.h"

namespace quorate::api::etcd {

namespace {

constexpr std::string_view json = "application/json";

admin::Vitals vitals_of(Core& core) {
  return {
      .alarms =
          [&core] {
            std::vector<std::string> names;
            for (const auto& alarm : core.model().alarms())
              names.push_back(etcdserverpb::AlarmType_Name(static_cast<etcdserverpb::AlarmType>(alarm.type)));
            return names;
          },
      .trouble = [&core] { return core.backend().head().leader.none() ? "RAFT NO LEADER" : ""; },
      .read =
          [&core](admin::Checked done) {
            core.backend().read(replicated_log::ReadMode::quorum,
                                [done = std::move(done)](const replica::Outcome<Index>& outcome) mutable {
                                  done(outcome ? "" : status_of(outcome.error()).message);
                                });
          },
      .learner = [&core] { return core.backend().head().learner; },
      .etcd_format = true};
}

}  // namespace

Pages::Pages(Core& core, const Router& router, const CallMetrics& calls,
             const http::Handler::Traffic& traffic)
    : core_(core), router_(router), calls_(calls), traffic_(traffic), probes_(vitals_of(core)) {}

bool Pages::serve(http::Exchange& exchange) {
  const auto path = exchange.path();
  if (admin::Probes::has(path)) {
    probes_.serve(exchange);
  } else if (path != "/version" && path != "/metrics" && path != "/debug/vars") {
    return false;
  } else if (exchange.method() != "GET" && exchange.method() != "HEAD") {
    answer_text(exchange, 405, http::plain_text_type, "Method Not Allowed\n");
  } else if (path == "/version") {
    answer_text(exchange, 200, json,
                fmt::format(R"({{"etcdserver":"{}","etcdcluster":"{}","storage":"{}"}})", server_version,
                            cluster_version, cluster_version));
  } else if (path == "/metrics") {
    metrics(exchange);
  } else {
    variables(exchange);
  }
  return true;
}

void Pages::metrics(http::Exchange& exchange) {
  std::string out;
  out.reserve(64U << 10U);
  write_server_metrics(out, core_);
  admin::write_metric(out, "etcd_network_client_grpc_received_bytes_total", "counter",
                      "Bytes received from clients.", static_cast<double>(traffic_.received));
  admin::write_metric(out, "etcd_network_client_grpc_sent_bytes_total", "counter", "Bytes sent to clients.",
                      static_cast<double>(traffic_.sent));
  probes_.write_metrics(out);
  calls_.write(out, router_);
  answer_text(exchange, 200, admin::prometheus_type, std::move(out));
}

void Pages::variables(http::Exchange& exchange) {
  const auto status = core_.backend().status();
  const auto store = core_.backend().statistics();
  answer_text(
      exchange, 200, json,
      fmt::format(R"({{"raft.status":{{"id":{},"term":{},"commit":{},"applied":{},"lead":{}}},)"
                  R"("store":{{"revision":{},"compact_revision":{},"keys":{},"leases":{},"watchers":{}}}}})",
                  status.self.value, status.epoch.value, status.committed.value, status.applied.value,
                  status.leader.value, store.revision, store.compact_revision, store.keys, store.leases,
                  store.watchers));
}

}  // namespace quorate::api::etcd
