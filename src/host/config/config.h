// What a server is told: the same structure from a TOML file and from etcd's flags.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/node_info.h"
#include "core/one_line.h"
#include "core/time.h"
#include "etcd/service/shard/shard_config.h"
#include "net/address.h"
#include "replica/far/level.h"
#include "replica/far/settings.h"
#include "tls/context.h"
#include "zookeeper/api/sasl/settings.h"
#include "zookeeper/api/tuning.h"

namespace quorate::net {
struct Secrets;
}

namespace quorate::server {

inline constexpr const char* zookeepers_protocol = "zab";  // of new data, where a zoo.cfg tells no other

struct Zookeeper {                 // of a keyspace with that model; zoo.cfg's names in brackets
  std::uint8_t server = 0;         // (myid) the first byte of the ids of sessions; 0: the node's id
  Duration tick = 2s;              // (tickTime)
  Duration min_session_timeout{};  // (minSessionTimeout) 0: two ticks
  Duration max_session_timeout{};  // (maxSessionTimeout) 0: twenty
  std::uint64_t max_request_bytes = 0xfffff;  // (jute.maxbuffer)
  std::uint64_t max_client_connections = 0;   // (maxClientCnxns) from one host; 0: any number
  std::vector<std::string> words = {"*"};     // (4lw.commands.whitelist) that may be asked
  std::string super_digest;       // (DigestAuthenticationProvider.superDigest) who may do everything
  bool skip_acl = false;          // (skipACL) everybody may
  bool enforce_quota = false;     // (enforceQuota) else quotas only count
  std::string servers;            // (server.N) the lines of /zookeeper/config; empty: the members
  bool metrics_may_fail = false;  // a port for metrics that is taken is no reason not to start
  bool reconfig = false;          // (reconfigEnabled) clients may change the members

  std::string digest_algorithm = "SHA1";  // (….digestAlg) by OpenSSL's name; empty: no login by password
  std::string super_subject;              // (X509AuthenticationProvider.superUser) may do everything
  std::uint64_t max_connections = 0;      // (maxCnxns) from all hosts; 0: any number
  // How an import reads ZooKeeper's files.
  std::string data_log_directory;      // (dataLogDir)
  std::uint64_t max_stored_bytes = 0;  // (jute.maxbuffer) also where that is above what a request may have
  bool trust_empty_snapshot = false;   // (snapshot.trust.empty)
  bool ttl_of_353 = false;             // (emulate353TTLNodes)

  api::zookeeper::sasl::Settings sasl;     // (java.security.auth.login.config)
  std::set<std::string> required_schemes;  // (enforce.auth.schemes) a client must prove itself by one
  bool audit = false;                      // (audit.enable)
  std::string audit_file;                  // (auditlog.file) empty: the server's log
  bool read_only_mode = false;             // (readonlymode.enabled)
  bool read_only_sessions = false;         // (localSessionsEnabled)
  api::zookeeper::Tuning tuning;
  std::vector<net::Address> listen_prometheus;  // (metricsProvider.httpPort) for /metrics alone
  std::string password;  // every client must prove the digest of "root:" and this; empty: none need to
};

// Of JSON Web Tokens, by which users are known: files, and how they sign (api/etcd/jwt.h).
struct TokenKeys {
  std::string method;
  std::string public_key;
  std::string private_key;
  Duration ttl = 5min;
  std::vector<std::string> unknown{};  // options, for a warning
};

struct Consul;    // server/consul/consul_config.h
struct Ethereum;  // server/ethereum/ethereum_config.h

struct Keyspace {
  std::string name;
  std::string protocol = "raft";
  bool protocol_at_first = false;  // it counts for new data only: other data goes on under its own
  std::string model = "etcd";
  std::vector<net::Address> listen;          // for clients; with TLS where it says https
  std::vector<net::Address> listen_metrics;  // for metrics and health alone, beside the clients' addresses
  std::vector<std::string> client_urls;      // where clients reach it; by default what it listens on
  Duration heartbeat = 30ms;
  Duration election_timeout = 180ms;
  std::map<std::string, std::uint64_t> options = {};  // the protocol's own
  std::uint64_t flush_after_entries = 100'000;        // applied between two flushes of the state
  std::uint64_t cache_bytes = 0;                      // of the state engine; 0: by the memory there is
  Duration compaction_period{};                       // keep so much history; 0: all
  std::int64_t compaction_revisions = 0;              // keep so many revisions; 0: all
  Duration audit_period{};           // the whole state is read and checked so often; 0: never
  bool audit_at_start = false;       // and before clients are served
  std::uint64_t quota = 0;           // bytes of keys and values in all kept revisions; 0: no bound
  std::optional<tls::Settings> tls;  // of what listens with https
  std::string make_certificate;      // a directory: make a certificate for it there; empty: no
  // Limits on clients.
  std::uint64_t max_request_bytes = 3U << 19U;
  std::uint32_t max_txn_ops = 128;
  std::uint32_t max_concurrent_streams = UINT32_MAX;  // calls in flight on one connection
  Duration ping_min_time{};                           // clients that ping more often are sent away; 0: never
  Duration ping_interval = 2h;         // a silent connection is pinged after so long; 0: never ...
  Duration ping_timeout = 20s;         // ... and closed when it does not answer within
  Duration progress_interval = 10min;  // of watchers that asked for progress
  bool gateway = true;                 // the JSON gateway
  std::vector<std::string> hosts;      // that a plain-text request over HTTP/1.1 may name; empty: any
  std::vector<std::string> cors;       // origins whose pages may use the gateway; "*": any
  std::optional<TokenKeys> jwt;        // of users' tokens; none: simple ones, ...
  Duration token_ttl = 300s;           // ... void when unused for so long
  int password_cost = 10;              // of bcrypt: one more takes twice as long
  bool users_by_certificate = false;   // who has no token is whom its certificate names
  bool strict_reconfiguration = true;  // members may not change so that too few voters answer
  Zookeeper zookeeper;
  std::map<std::string, std::uint64_t> limits = {};  // that were given: client_limits.h
  std::string table = {};                            // its [[keyspace]] as TOML; empty: it comes from none
  bool runs_pool = false;                            // as a pool has told: see runs_pool()
  bool hidden = false;                               // of a pool, which does not open its port at this node
  bool tls_on_plain_ports = false;                   // clients may also speak TLS where `listen` says http
  std::optional<tls::Settings> metrics_tls;   // of `listen_metrics`, if not `tls`; where that says http, both
  std::shared_ptr<const Consul> consul;       // of a keyspace with that model
  bool verifiable = false;                    // it begins a log that outsiders can verify ...
  std::uint64_t verifiable_keep = 4'000'000;  // ... and keeps so many entries of it; 0: all
  std::shared_ptr<const Ethereum> ethereum;   // of a keyspace with that model
  bool resting_clock = false;                 // under a Byzantine protocol: replica::Config
  replica::Far far = {.sounds = true, .adapts = true};  // it adapts unless a time-out is set
  std::string leader = {};                              // a node or a region that the lead is pinned to
  replica::ReadLevel reads = {};                        // of requests that name no level
  ShardConfig shards{};
  // The administrators that a pool has created it with, and the hashes of their passwords (server/logins.h).
  std::map<std::string, std::string> first_users = {};
};

struct Site {  // where a node stands (docs/guide/far-apart.md)
  std::string region;
  std::uint32_t priority = 0;
  bool witness = false;
  std::map<NodeId, Duration> delays;  // runtime::NodeConfig
};

struct Pooling {  // a node's part in a pool
  std::string zone;
  std::string host;  // of the pool's keyspaces; empty: that of the first keyspace here
  Duration rebuild_after = 5min;
  // Of `quorate serve --join`.
  std::string seeds;
  std::string token;
  std::uint16_t peer_port = 2380;
  std::string certificate;  // for clients
  std::string key;
  std::vector<std::string> services;  // for keyspaces with Consul's model, as the flags have them
  std::vector<std::string> node_meta;
};

struct Config {
  std::string source;               // the file, or "flags", for messages
  std::string cluster = "quorate";  // the cluster's name: part of its id
  NodeId id;                        // none: a joining node, told by the cluster
  std::string name;
  std::string data;
  std::vector<net::Address> listen_peers;
  std::vector<std::string> peer_urls;     // this node's own
  std::optional<tls::Settings> peer_tls;  // of links with https, both ends; `verify`: of those that dial us
  std::string make_peer_certificate;      // likewise; one that proves nothing to other nodes
  std::string dial_certificate;           // shown to the nodes it dials, if not that of peer_tls
  std::string dial_key;
  int certificate_years = 1;           // that certificates made on the spot are valid for
  std::map<NodeId, NodeInfo> members;  // the first members, this node among them; when joining, whom to ask
  std::set<NodeId> observers;          // of them: they get everything, and have no vote
  bool join = false;
  std::uint64_t segment_bytes = 16U << 20U;
  std::uint64_t log_bytes = 512U << 20U;  // beyond it, quiet keyspaces are flushed so that the log can be cut
  std::string log_directory;              // of the write-ahead log; empty: below `data`
  bool repair = true;                     // a damaged log, from the other members; else refuse to start
  std::uint64_t memory_bytes = 0;  // that the node should manage with; 0: what its control group allows
  std::vector<Keyspace> keyspaces;
  std::string log_level = "info";
  std::vector<std::string> log_outputs;              // "stderr", "stdout" or files; empty: standard error
  std::vector<std::string> notes;                    // told once at the start: flags without effect, say
  std::vector<std::string> warnings;                 // likewise
  bool zoo_cfg = false;                              // read from one
  std::shared_ptr<const net::Secrets> peer_secrets;  // (quorum.auth.*) for logins between servers
  Pooling pool;
  std::size_t cores = 0;  // reactors at most; 0: as many as this process may use
  Site site = {};
  std::string dashboard = "read";  // what /ui allows: "off", "read" or "write"
};

// From the cluster's name and first members, the same at every node.
[[nodiscard]] ClusterId cluster_id(const std::string& cluster, const std::map<NodeId, NodeInfo>& members);
// From a node's peer URLs, in any order, and the cluster's name; for clusters configured by etcd's flags.
[[nodiscard]] NodeId node_id(const std::string& cluster, std::vector<std::string> peer_urls);

// As etcd takes it: 0 is its default of 2 GiB, a negative number no bound at all.
[[nodiscard]] constexpr std::uint64_t quota_of(std::int64_t backend_bytes) {
  if (backend_bytes == 0) return std::uint64_t{2} << 30U;
  return backend_bytes < 0 ? 0 : static_cast<std::uint64_t>(backend_bytes);
}
inline constexpr std::size_t most_cores = 256;
// One request is one message between nodes, which is bounded (net::PeersConfig::max_frame_bytes).
inline constexpr std::uint64_t largest_request_bytes = 32U << 20U;

// `protocols`: the names the registry knows; `models`: those of data_models(). The error is one line:
// file:line: key: what is wrong, what is allowed.
[[nodiscard]] std::expected<Config, std::string> parse_config(
    const std::string& text, const std::string& file_name, const std::vector<std::string>& protocols,
    const std::vector<std::string>& models = {"etcd"});
// One [[keyspace]], without that line. The error names the key.
[[nodiscard]] std::expected<Keyspace, std::string> read_keyspace_table(
    const std::string& text, const std::vector<std::string>& protocols,
    const std::vector<std::string>& models);
[[nodiscard]] std::expected<Config, std::string> read_config(const std::string& file_name,
                                                             const std::vector<std::string>& protocols,
                                                             const std::vector<std::string>& models = {
                                                                 "etcd"});

}  // namespace quorate::server
