// etcd's own flags as a Config, so that a command line that starts etcd starts Quorate.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "config/config.h"
#include "net/dns.h"

namespace quorate::server {

struct EtcdFlags {  // with etcd's names, defaults and units
  std::string name = "default";
  std::string data_dir;  // default: <name>.etcd
  std::string wal_dir;   // default: below data_dir
  std::string listen_client_urls = "http://localhost:2379";
  std::string advertise_client_urls;
  std::string listen_peer_urls = "http://localhost:2380";
  std::string listen_client_http_urls;  // served like those of listen_client_urls
  std::string listen_metrics_urls;
  std::string initial_advertise_peer_urls = "http://localhost:2380";
  std::string initial_cluster;  // default: <name>=<initial_advertise_peer_urls>
  std::string initial_cluster_token = "etcd-cluster";
  std::string initial_cluster_state = "new";
  // It started before, from this data directory: then what begins with `initial` says nothing any more.
  bool started_before = false;
  std::uint64_t snapshot_count = 0;      // 0: Quorate's default
  std::uint64_t heartbeat_interval = 0;  // ms; 0: Quorate's default, likewise
  std::uint64_t election_timeout = 0;    // ms
  std::int64_t quota_backend_bytes = 0;  // 0: 2 GiB; negative: none
  std::string auto_compaction_mode = "periodic";
  std::string auto_compaction_retention = "0";
  std::uint64_t max_request_bytes = 3U << 19U;
  std::uint64_t max_txn_ops = 128;
  std::uint64_t max_concurrent_streams = UINT32_MAX;
  std::string limits;                          // client_limits.h
  std::string grpc_keepalive_min_time = "0s";  // etcd: 5s
  std::string grpc_keepalive_interval = "2h";
  std::string grpc_keepalive_timeout = "20s";
  std::string watch_progress_notify_interval = "10m";
  std::string corrupt_check_time = "0s";
  bool initial_corrupt_check = false;
  std::string feature_gates;  // InitialCorruptCheck=true is initial_corrupt_check
  bool enable_grpc_gateway = true;
  std::string host_whitelist = "*";
  std::string auth_token = "simple";   // or jwt,... (auth_token.h)
  std::uint64_t auth_token_ttl = 300;  // seconds, of simple ones
  std::uint64_t bcrypt_cost = 10;
  std::string cors;  // etcd: "*", for any page in a browser

  struct Tls {
    std::string cert_file{};
    std::string key_file{};
    std::string trusted_ca_file{};
    std::string crl_file{};
    std::string allowed_cn{};  // a list, each of the two
    std::string allowed_hostname{};
    std::string client_cert_file{};  // shown by who dials, if not the above
    std::string client_key_file{};
    bool client_cert_auth = false;
    bool automatic = false;  // --auto-tls, --peer-auto-tls
  };
  Tls client_tls;                               // --cert-file and so on
  Tls peer_tls;                                 // --peer-cert-file and so on
  std::uint64_t self_signed_cert_validity = 1;  // years
  std::string cipher_suites;
  std::string tls_min_version;
  std::string tls_max_version;

  std::string log_level = "info";
  std::string log_outputs = "default";
  std::string protocol = "raft";  // Quorate's own
  bool strict_reconfig_check = true;
  std::string discovery_srv;  // instead of initial_cluster
  std::string discovery_srv_name;
};

[[nodiscard]] std::string data_directory(const EtcdFlags& flags);
[[nodiscard]] std::expected<Config, std::string> from_etcd_flags(const EtcdFlags& flags,
                                                                 const net::Dns& dns = net::Dns::usual());

}  // namespace quorate::server
