#include "cli/serve/etcd_options.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <type_traits>

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

#include "runtime/identity.h"

namespace quorate::cli {
namespace {

struct Idle {
  const char* name;
  const char* why;
};

// Taken, and they change nothing, since there is nothing to change. Behind a comma: an older name.
constexpr Idle without_effect[] = {
    {"--backend-batch-interval", "state is flushed by the log's size; see --snapshot-count"},
    {"--backend-batch-limit", "state is flushed by the log's size; see --snapshot-count"},
    {"--backend-bbolt-freelist-type,--experimental-backend-bbolt-freelist-type", "there is no bbolt here"},
    {"--bootstrap-defrag-threshold-megabytes,--experimental-bootstrap-defrag-threshold-megabytes",
     "space is given back as the node runs"},
    {"--client-cert-file", "the server does not connect to itself"},
    {"--client-key-file", "the server does not connect to itself"},
    {"--compact-hash-check-time,--experimental-compact-hash-check-time",
     "a digest of the state is kept with every write"},
    {"--experimental-compact-hash-check-enabled", "a digest of the state is kept with every write"},
    {"--compaction-batch-limit,--experimental-compaction-batch-limit", "compaction runs in the background"},
    {"--compaction-sleep-interval,--experimental-compaction-sleep-interval",
     "compaction runs in the background"},
    {"--disable-log-sampling", "the log is never sampled"},
    {"--discovery-fallback", "there is no discovery service"},
    {"--discovery-proxy", "there is no discovery service"},
    {"--discovery-dial-timeout", "there is no discovery service"},
    {"--discovery-request-timeout", "there is no discovery service"},
    {"--discovery-keepalive-time", "there is no discovery service"},
    {"--discovery-keepalive-timeout", "there is no discovery service"},
    {"--discovery-insecure-transport", "there is no discovery service"},
    {"--discovery-insecure-skip-tls-verify", "there is no discovery service"},
    {"--discovery-cert", "there is no discovery service"},
    {"--discovery-key", "there is no discovery service"},
    {"--discovery-cacert", "there is no discovery service"},
    {"--discovery-user", "there is no discovery service"},
    {"--discovery-password", "there is no discovery service"},
    {"--downgrade-check-time,--experimental-downgrade-check-time", "all members speak one version"},
    {"--enable-distributed-tracing,--experimental-enable-distributed-tracing", "there is no tracing"},
    {"--distributed-tracing-address,--experimental-distributed-tracing-address", "there is no tracing"},
    {"--distributed-tracing-service-name,--experimental-distributed-tracing-service-name",
     "there is no tracing"},
    {"--distributed-tracing-instance-id,--experimental-distributed-tracing-instance-id",
     "there is no tracing"},
    {"--distributed-tracing-sampling-rate,--experimental-distributed-tracing-sampling-rate",
     "there is no tracing"},
    {"--enable-log-rotation", "files of the log are appended to; let logrotate copy and truncate them"},
    {"--log-rotation-config-json", "files of the log are appended to; let logrotate copy and truncate them"},
    {"--enable-pprof", "there is no profiler of Go here"},
    {"--enable-v2", "there is no v2 store"},
    {"--v2-deprecation", "there is no v2 store"},
    {"--experimental-enable-v2v3", "there is no v2 store"},
    {"--experimental-enable-lease-checkpoint", "leases run by the log's own time"},
    {"--experimental-enable-lease-checkpoint-persist", "leases run by the log's own time"},
    {"--experimental-stop-grpc-service-on-defrag", "clients are served meanwhile"},
    {"--experimental-txn-mode-write-with-shared-buffer", "there is no such buffer"},
    {"--experimental-wait-cluster-ready-timeout", "clients are served from the start, and wait for a leader"},
    {"--peer-skip-client-san-verification,--experimental-peer-skip-client-san-verification",
     "names of a member that dials are not checked"},
    {"--snapshot-catchup-entries,--experimental-snapshot-catchup-entries",
     "the log kept for followers is limited in bytes"},
    {"--warning-apply-duration,--experimental-warning-apply-duration", "the metrics report durations"},
    {"--warning-unary-request-duration,--experimental-warning-unary-request-duration",
     "the metrics report durations"},
    {"--initial-election-tick-advance", "there are no ticks"},
    {"--log-package-levels", "there is one level; see --log-level"},
    {"--logger", "there is one logger; see --log-format"},
    {"--max-learners,--experimental-max-learners", "there may be any number of learners"},
    {"--max-snapshots", "one state, no snapshot files"},
    {"--max-wals", "segments are reused"},
    {"--memory-mlock,--experimental-memory-mlock", "memory is not locked; keep the machine from swapping"},
    {"--metrics", "all metrics are always on"},
    {"--pre-vote", "it is always on"},
    {"--proxy-dial-timeout", "there is no proxy mode"},
    {"--proxy-failure-wait", "there is no proxy mode"},
    {"--proxy-read-timeout", "there is no proxy mode"},
    {"--proxy-refresh-interval", "there is no proxy mode"},
    {"--proxy-write-timeout", "there is no proxy mode"},
    {"--raft-read-timeout", "members ping each other"},
    {"--raft-write-timeout", "members ping each other"},
    {"--socket-reuse-address", "it is always on"},
    {"--socket-reuse-port", "one process serves a port"},
    {"--unsafe-no-fsync", "acknowledged writes are always synced"},
};

struct Refused {
  const char* name;
  const char* harmless;  // the value that asks for nothing
  const char* instead;
};

// Leaving them out silently would do something else than what was asked for.
constexpr Refused refused[] = {
    {"--discovery", "", "name the members: --initial-cluster"},
    {"--discovery-endpoints", "", "name the members: --initial-cluster"},
    {"--discovery-token", "", "name the members: --initial-cluster"},
    {"--proxy", "off", "there is no proxy mode"},
};

// Why a value is none of the wanted kind; empty if it is one.
template <class T>
std::string objection(const std::string& text, const std::string& type) {
  if constexpr (std::is_integral_v<T>) {
    T value{};
    const char* end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    if (error == std::errc() && stop == end) return {};
    return "'" + text + "' must be a whole number" +
           (type == "BYTES" ? " of bytes, such as 8589934592 for 8 GiB"
            : type == "MS"  ? " of milliseconds"
                            : "");
  }
  return {};
}

}  // namespace

void EtcdOptions::keep(CLI::Option* option) { counting_.push_back(option->group("etcd's flags")); }

template <class T>
void EtcdOptions::value(const std::string& names, T& to, const std::string& help, const char* type) {
  auto* option = app_->add_option(names, to, help)->type_name(type);
  if constexpr (std::is_integral_v<T>)
    option->check([type](const std::string& text) { return objection<T>(text, type); });
  keep(option);
}

void EtcdOptions::flag(const std::string& name, bool& to, const std::string& help) {
  keep(app_->add_flag(name, to, help));
}

void EtcdOptions::add_cluster_flags() {
  value("--name", flags.name, "this member's name", "NAME");
  value("--data-dir", flags.data_dir, "directory of log and state (NAME.etcd)", "DIR");
  value("--wal-dir", flags.wal_dir, "directory of the log, if not below --data-dir", "DIR");
  value("--listen-client-urls", flags.listen_client_urls, "where to listen for clients", "URLS");
  value("--listen-client-http-urls", flags.listen_client_http_urls, "the same", "URLS");
  value("--advertise-client-urls", flags.advertise_client_urls, "where clients reach this member", "URLS");
  value("--listen-peer-urls", flags.listen_peer_urls, "where to listen for other members", "URLS");
  value("--listen-metrics-urls", flags.listen_metrics_urls, "where to serve metrics and health alone",
        "URLS");
  value("--initial-advertise-peer-urls", flags.initial_advertise_peer_urls, "where members reach this one",
        "URLS");
  value("--initial-cluster", flags.initial_cluster, "NAME=URL of every initial member", "LIST");
  value("--initial-cluster-token", flags.initial_cluster_token, "the cluster's name", "TOKEN");
  value("--initial-cluster-state", flags.initial_cluster_state, "new, or existing to join a running cluster",
        "STATE");
  value("--discovery-srv", flags.discovery_srv, "find the initial members in this domain's SRV records",
        "DOMAIN");
  value("--discovery-srv-name", flags.discovery_srv_name, "suffix of the service in those records", "NAME");
  value("--heartbeat-interval", flags.heartbeat_interval, "milliseconds (30)", "MS");
  value("--election-timeout", flags.election_timeout, "milliseconds (180)", "MS");
  value("--snapshot-count", flags.snapshot_count, "entries applied between flushes of the state", "N");
  value("--quota-backend-bytes", flags.quota_backend_bytes,
        "size limit for keys and values of all kept revisions; 0: 2 GiB, negative: none", "BYTES");
  value("--auto-compaction-mode", flags.auto_compaction_mode, "periodic or revision", "MODE");
  value("--auto-compaction-retention", flags.auto_compaction_retention, "hours, a duration, or revisions",
        "N");
  value("--corrupt-check-time,--experimental-corrupt-check-time", flags.corrupt_check_time,
        "interval between checks of the whole state (0s: never)", "TIME");
  flag("--experimental-initial-corrupt-check", flags.initial_corrupt_check,
       "check the whole state before serving clients");
  flag("--strict-reconfig-check", flags.strict_reconfig_check,
       "refuse changes of members that would cost the majority (true)");
  value("--feature-gates", flags.feature_gates, "InitialCorruptCheck=true checks the state at startup",
        "LIST");
  value("--log-outputs,--log-output", flags.log_outputs, "stderr, stdout or files", "LIST");
  value("--protocol", flags.protocol, "the consensus protocol (Quorate's own flag)", "NAME");
}

void EtcdOptions::add_limit_flags() {
  value("--max-request-bytes", flags.max_request_bytes, "size limit of a request (1572864)", "N");
  value("--max-txn-ops", flags.max_txn_ops, "operations of one transaction (128)", "N");
  value("--max-concurrent-streams", flags.max_concurrent_streams, "calls in flight on a connection (any)",
        "N");
  value("--limits", flags.limits, "further limits, such as idle_timeout=2h (Quorate's own flag)", "LIST");
  value("--grpc-keepalive-min-time", flags.grpc_keepalive_min_time,
        "minimum time between a client's pings (0s)", "TIME");
  value("--grpc-keepalive-interval", flags.grpc_keepalive_interval,
        "ping a client that was silent for this long (2h)", "TIME");
  value("--grpc-keepalive-timeout", flags.grpc_keepalive_timeout,
        "how long to wait for the answer to a ping (20s)", "TIME");
  value("--watch-progress-notify-interval,--experimental-watch-progress-notify-interval",
        flags.watch_progress_notify_interval, "interval of progress notifications to watchers (10m)", "TIME");
  value("--auth-token", flags.auth_token, "token type: simple, or jwt,sign-method=...,priv-key=FILE (simple)",
        "KIND");
  value("--auth-token-ttl", flags.auth_token_ttl, "seconds until an unused simple token expires (300)", "N");
  value("--bcrypt-cost", flags.bcrypt_cost, "cost of hashing a password; each step doubles the time (10)",
        "N");
  flag("--enable-grpc-gateway", flags.enable_grpc_gateway, "the JSON gateway (true)");
  value("--host-whitelist", flags.host_whitelist, "names that plain HTTP requests may be addressed to (*)",
        "LIST");
  value("--cors", flags.cors, "origins whose pages may use the gateway (none)", "LIST");
}

void EtcdOptions::add_tls_flags() {
  value("--cert-file", flags.client_tls.cert_file, "TLS certificate for clients", "FILE");
  value("--key-file", flags.client_tls.key_file, "its key", "FILE");
  value("--trusted-ca-file", flags.client_tls.trusted_ca_file, "CA that signs client certificates", "FILE");
  flag("--auto-tls", flags.client_tls.automatic, "TLS for clients with a self-signed certificate");
  flag("--client-cert-auth", flags.client_tls.client_cert_auth, "clients must show a certificate");
  value("--client-crl-file", flags.client_tls.crl_file, "revoked certificates of clients", "FILE");
  value("--client-cert-allowed-cn", flags.client_tls.allowed_cn, "the CNs clients' certificates may have",
        "LIST");
  value("--client-cert-allowed-hostname", flags.client_tls.allowed_hostname,
        "a client certificate must be valid for one of these names", "LIST");
  value("--peer-cert-file", flags.peer_tls.cert_file, "TLS certificate for other members", "FILE");
  value("--peer-key-file", flags.peer_tls.key_file, "its key", "FILE");
  value("--peer-trusted-ca-file", flags.peer_tls.trusted_ca_file, "CA that signs member certificates",
        "FILE");
  flag("--peer-auto-tls", flags.peer_tls.automatic,
       "TLS between members with self-signed certificates: encrypted, not authenticated");
  flag("--peer-client-cert-auth", flags.peer_tls.client_cert_auth, "members must show a certificate");
  value("--peer-crl-file", flags.peer_tls.crl_file, "revoked certificates of members", "FILE");
  value("--peer-cert-allowed-cn", flags.peer_tls.allowed_cn, "the CNs members' certificates may have",
        "LIST");
  value("--peer-cert-allowed-hostname", flags.peer_tls.allowed_hostname,
        "a member certificate must be valid for one of these names", "LIST");
  value("--peer-client-cert-file", flags.peer_tls.client_cert_file,
        "certificate for outgoing peer connections (--peer-cert-file)", "FILE");
  value("--peer-client-key-file", flags.peer_tls.client_key_file, "its key", "FILE");
  value("--self-signed-cert-validity", flags.self_signed_cert_validity,
        "years that a self-signed certificate is valid (1)", "N");
  value("--cipher-suites", flags.cipher_suites, "TLS cipher suites, by IANA name", "LIST");
  value("--tls-min-version", flags.tls_min_version, "TLS1.2 or TLS1.3 (TLS1.2)", "VERSION");
  value("--tls-max-version", flags.tls_max_version, "TLS1.2 or TLS1.3", "VERSION");
}

void EtcdOptions::add_to(CLI::App& app) {
  app_ = &app;
  add_cluster_flags();
  add_limit_flags();
  add_tls_flags();
  const auto idle = [&](const char* names) {
    idle_.push_back(app.add_option(names, unused_)->expected(0, 1)->group(""));
  };
  for (const auto& [names, why] : without_effect) idle(names);
  for (const auto& [name, harmless, instead] : refused) idle(name);
}

std::string EtcdOptions::first_given() const {
  const auto first =
      std::ranges::find_if(counting_, [](const CLI::Option* option) { return option->count() != 0; });
  return first == counting_.end() ? "" : (*first)->get_name();
}

std::expected<server::Config, std::string> EtcdOptions::configure() const {
  auto told = flags;
  told.started_before = runtime::has_identity(server::data_directory(flags));
  auto config = server::from_etcd_flags(told);
  if (!config) return config;
  std::size_t at = 0;
  for (const auto& [names, why] : without_effect) {
    const std::string name(names, std::strcspn(names, ","));
    if (idle_[at++]->count() != 0) config->notes.push_back(name + " changes nothing: " + why);
  }
  for (const auto& [name, harmless, instead] : refused) {
    const auto& given = *idle_[at++];
    const std::string value = given.results().empty() ? "true" : given.results().front();
    if (given.count() == 0 || value == harmless) continue;
    const bool moot = told.started_before && std::string_view(name).starts_with("--discovery");
    if (!moot) return std::unexpected(std::string(name) + ": " + instead);
    config->notes.push_back(std::string(name) + " changes nothing: this member started before");
  }
  return config;
}

}  // namespace quorate::cli
