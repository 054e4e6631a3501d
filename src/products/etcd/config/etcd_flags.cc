#include "etcd/config/etcd_flags.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <netdb.h>
#include <sys/socket.h>

#include "config/client_limits.h"
#include "config/setting.h"
#include "config/site.h"
#include "core/go_duration.h"
#include "etcd/api/password.h"
#include "etcd/config/auth_token.h"
#include "etcd/config/discovery_srv.h"

namespace quorate::server {
namespace {

using Words = std::vector<std::string>;
template <class T>
using Or = std::expected<T, std::string>;

std::unexpected<std::string> wrong(const std::string& flag, const std::string& why) {
  return std::unexpected(one_line(flag + ": " + why));
}

Or<std::vector<net::Address>> addresses(const std::string& flag, const std::string& urls) {
  std::vector<net::Address> all;
  for (const auto& url : split(urls, ',')) {
    auto address =
        flag.ends_with("-peer-urls") ? net::parse_own_peer_address(url) : net::parse_own_address(url);
    if (!address) return wrong(flag, address.error());
    all.push_back(std::move(*address));
  }
  if (all.empty()) return wrong(flag, "needs at least one URL such as http://127.0.0.1:2379");
  return all;
}

Words urls_of(const std::vector<net::Address>& all) {
  Words urls;
  for (const auto& address : all) urls.push_back(net::to_url(address));
  std::ranges::sort(urls);
  return urls;
}

// name=url,name=url,...; a name may come several times, with one URL each. Only a lone member may have
// port 0, because no other needs to find it.
Or<std::map<std::string, Words>> parse_cluster(const std::string& text) {
  std::map<std::string, Words> members;
  const auto pairs = split(text, ',');
  for (const auto& pair : pairs) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return wrong("--initial-cluster", "'" + pair + "' must be NAME=URL");
    }
    const auto url = trimmed(std::string_view(pair).substr(equals + 1));
    auto address = pairs.size() == 1 ? net::parse_own_peer_address(url) : net::parse_address(url);
    if (!address) return wrong("--initial-cluster", address.error());
    members[std::string(trimmed(std::string_view(pair).substr(0, equals)))].push_back(net::to_url(*address));
  }
  for (auto& [name, urls] : members) std::ranges::sort(urls);
  return members;
}

// Names as what they stand for now, IPv4 before IPv6: "http://localhost:1" is "http://127.0.0.1:1".
Words resolved(const Words& urls) {
  Words places;
  for (const auto& url : urls) {
    auto address = net::parse_own_address(url).value();
    addrinfo* found = nullptr;
    if (::getaddrinfo(address.host.c_str(), nullptr, nullptr, &found) == 0) {
      const auto* best = found;
      while (best != nullptr && best->ai_family != AF_INET) best = best->ai_next;
      if (best == nullptr) best = found;
      char host[NI_MAXHOST] = {};
      if (::getnameinfo(best->ai_addr, best->ai_addrlen, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0)
        address.host = host;
      ::freeaddrinfo(found);
    }
    places.push_back(net::to_url(address));
  }
  std::ranges::sort(places);
  return places;
}

Or<void> set_first_members(const EtcdFlags& flags, Config& config) {
  std::string cluster = flags.initial_cluster;
  if (cluster.empty()) {
    for (const auto& url : config.peer_urls) cluster += flags.name + "=" + url + ",";
  }
  auto members = parse_cluster(cluster);
  if (!members) return std::unexpected(members.error());
  const auto self = members->find(flags.name);
  if (self == members->end()) {
    return wrong("--initial-cluster", "does not hold this node's --name '" + flags.name + "'");
  }
  // All members know this one as the list has it.
  if (self->second != config.peer_urls && !flags.started_before &&
      resolved(self->second) == resolved(config.peer_urls))
    config.peer_urls = self->second;
  if (self->second != config.peer_urls) {
    return wrong("--initial-cluster", "has '" + flags.name + "' at " + self->second.front() +
                                          ", but --initial-advertise-peer-urls says " +
                                          config.peer_urls.front());
  }
  for (const auto& [name, urls] : *members) {
    config.members[node_id(config.cluster, urls)] = {.name = name, .peer_urls = urls, .client_urls = {}};
  }
  if (config.members.size() != members->size())
    return wrong("--initial-cluster", "two members have the same URLs");
  if (!config.join) config.id = node_id(config.cluster, config.peer_urls);
  return {};
}

bool discovers(const EtcdFlags& flags) { return !flags.discovery_srv.empty() && !flags.started_before; }

Or<void> set_discovered_members(EtcdFlags flags, std::vector<net::Address> own, const net::Dns& dns,
                                Config& config) {
  if (!flags.initial_cluster.empty())
    return wrong("--discovery-srv", "does not go together with --initial-cluster");
  const auto found =
      discover_members({flags.discovery_srv, flags.discovery_srv_name, flags.name, std::move(own)}, dns);
  if (!found) return wrong("--discovery-srv", found.error());
  config.notes.push_back("--discovery-srv found " + found->initial_cluster);
  config.warnings.insert(config.warnings.end(), found->warnings.begin(), found->warnings.end());
  config.peer_urls = split(found->peer_urls, ',');
  std::ranges::sort(config.peer_urls);
  flags.initial_cluster = found->initial_cluster;
  if (auto set = set_first_members(flags, config); !set) return set;
  // A change of members is compared with the first membership, so that must be the same at all of them, byte
  // for byte. Each publishes its real name.
  std::size_t number = 0;
  for (auto& [id, info] : config.members) info.name = std::to_string(number++);
  return {};
}

Or<void> set_members(const EtcdFlags& flags, const net::Dns& dns, Config& config) {
  auto own = addresses("--initial-advertise-peer-urls", flags.initial_advertise_peer_urls);
  if (!own) return std::unexpected(own.error());
  if (discovers(flags)) return set_discovered_members(flags, *std::move(own), dns, config);
  config.peer_urls = urls_of(*own);
  if (!flags.discovery_srv.empty()) {
    config.notes.emplace_back("--discovery-srv changes nothing: this member started before");
    if (flags.initial_cluster.empty()) return {};
  } else if (!flags.discovery_srv_name.empty()) {
    config.notes.emplace_back("--discovery-srv-name changes nothing: there is no --discovery-srv");
  }
  auto set = set_first_members(flags, config);
  if (set || !flags.started_before) return set;
  config.members.clear();
  config.notes.push_back("ignored, because this member started before: " + set.error());
  return {};
}

Or<void> set_compaction(const EtcdFlags& flags, Keyspace& keyspace) {
  const std::string text = flags.auto_compaction_retention.empty() ? "0" : flags.auto_compaction_retention;
  if (flags.auto_compaction_mode.empty() && text == "0") return {};
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const bool number = error == std::errc() && end == text.data() + text.size() && count >= 0;
  const auto duration = parse_go_duration(text);
  if (flags.auto_compaction_mode == "revision" && number) {
    keyspace.compaction_revisions = count;
  } else if (flags.auto_compaction_mode == "revision" && duration) {
    keyspace.compaction_revisions = *duration / 1ns;  // as etcd reads it: "5m" keeps 300 billion
  } else if (flags.auto_compaction_mode == "periodic" && number) {
    keyspace.compaction_period = std::chrono::hours(std::min<std::int64_t>(count, 1'000'000));
  } else if (flags.auto_compaction_mode == "periodic" && duration) {
    keyspace.compaction_period = *duration;
  } else if (flags.auto_compaction_mode != "revision" && flags.auto_compaction_mode != "periodic") {
    return wrong("--auto-compaction-mode", "must be periodic or revision");
  } else {
    return wrong("--auto-compaction-retention",
                 "'" + text +
                     "' must be a number (hours, or revisions with --auto-compaction-mode=revision) "
                     "or a duration such as 30m or 1h30m");
  }
  return {};
}

// A heartbeat that comes alone brings the election time-out with it, in the ratio of etcd's defaults, which
// are longer than ours.
Or<void> set_timing(const EtcdFlags& flags, Keyspace& keyspace) {
  constexpr std::uint64_t longest = 50'000;  // ms, as etcd
  if (flags.heartbeat_interval > longest || flags.election_timeout > longest) {
    return wrong(flags.heartbeat_interval > longest ? "--heartbeat-interval" : "--election-timeout",
                 "must be at most " + std::to_string(longest) + " ms");
  }
  keyspace.far.adapts = flags.heartbeat_interval == 0 && flags.election_timeout == 0;
  if (flags.heartbeat_interval != 0) {
    keyspace.heartbeat = std::chrono::milliseconds(flags.heartbeat_interval);
    keyspace.election_timeout = std::max<Duration>(keyspace.election_timeout, 10 * keyspace.heartbeat);
  }
  if (flags.election_timeout != 0)
    keyspace.election_timeout = std::chrono::milliseconds(flags.election_timeout);
  if (keyspace.election_timeout < 3 * keyspace.heartbeat) {
    return wrong("--election-timeout", "must be at least three times --heartbeat-interval");
  }
  return {};
}

Or<void> set_duration(const char* flag, const std::string& text, Duration& to) {
  const bool negative = text.starts_with('-');  // etcd takes that as it takes 0
  const auto parsed = parse_go_duration(std::string_view(text).substr(negative ? 1 : 0));
  if (!parsed) return wrong(flag, "'" + text + "' must be a duration such as 5s, 10m or 2h");
  to = negative ? Duration() : *parsed;
  return {};
}

// etcd 3.6's --feature-gates, "A=true,B=false": the one that there is something for here.
Or<void> open_gates(const EtcdFlags& flags, Keyspace& keyspace) {
  for (const auto& gate : split(flags.feature_gates, ',')) {
    const auto words = split(gate, '=');
    std::string value = words.size() == 2 ? words[1] : "";
    std::ranges::transform(value, value.begin(), [](unsigned char c) { return std::tolower(c); });
    const bool open = value == "true" || value == "t" || value == "1";
    if (!open && value != "false" && value != "f" && value != "0")
      return wrong("--feature-gates", "'" + gate + "' must be NAME=true or NAME=false");
    if (words[0] == "InitialCorruptCheck") keyspace.audit_at_start = open;
  }
  return {};
}

int password_cost(std::uint64_t asked) {
  constexpr std::uint64_t most_of_bcrypt = 31;
  if (asked < api::etcd::least_password_cost || asked > most_of_bcrypt) return api::etcd::usual_password_cost;
  return std::min(static_cast<int>(asked), api::etcd::most_password_cost);
}

Or<void> set_users(const EtcdFlags& flags, Keyspace& keyspace) {
  auto jwt = parse_auth_token(flags.auth_token);
  if (!jwt) return wrong("--auth-token", jwt.error());
  keyspace.jwt = std::move(*jwt);
  // Release 0.1 took any number for these two, as etcd does.
  if (flags.auth_token_ttl != 0)
    keyspace.token_ttl = std::chrono::seconds(std::min<std::uint64_t>(flags.auth_token_ttl, 1'000'000'000));
  keyspace.password_cost = password_cost(flags.bcrypt_cost);
  keyspace.users_by_certificate = flags.client_tls.client_cert_auth;
  return {};
}

Or<void> set_limits(const EtcdFlags& flags, Keyspace& keyspace) {
  keyspace.max_request_bytes = std::min(flags.max_request_bytes, largest_request_bytes);
  keyspace.max_txn_ops = static_cast<std::uint32_t>(std::min<std::uint64_t>(flags.max_txn_ops, INT32_MAX));
  if (flags.max_concurrent_streams > UINT32_MAX)
    return wrong("--max-concurrent-streams", "must be at most " + std::to_string(UINT32_MAX));
  if (flags.max_concurrent_streams != 0)
    keyspace.max_concurrent_streams = static_cast<std::uint32_t>(flags.max_concurrent_streams);
  auto limits = parse_limits(flags.limits);
  if (!limits) return wrong("--limits", limits.error());
  keyspace.limits = std::move(*limits);
  keyspace.gateway = flags.enable_grpc_gateway;
  keyspace.audit_at_start = flags.initial_corrupt_check;
  keyspace.strict_reconfiguration = flags.strict_reconfig_check;
  if (auto set = open_gates(flags, keyspace); !set) return set;
  if (flags.host_whitelist != "*" && !flags.host_whitelist.empty()) {
    keyspace.hosts = split(flags.host_whitelist, ',');
    if (std::ranges::find(keyspace.hosts, "*") != keyspace.hosts.end()) keyspace.hosts.clear();
  }
  keyspace.cors = split(flags.cors, ',');
  const std::tuple<const char*, const std::string&, Duration&> durations[] = {
      {"--grpc-keepalive-min-time", flags.grpc_keepalive_min_time, keyspace.ping_min_time},
      {"--grpc-keepalive-interval", flags.grpc_keepalive_interval, keyspace.ping_interval},
      {"--grpc-keepalive-timeout", flags.grpc_keepalive_timeout, keyspace.ping_timeout},
      {"--watch-progress-notify-interval", flags.watch_progress_notify_interval, keyspace.progress_interval},
      {"--corrupt-check-time", flags.corrupt_check_time, keyspace.audit_period}};
  for (const auto& [flag, text, to] : durations) {
    if (auto set = set_duration(flag, text, to); !set) return set;
  }
  // As etcd reads these.
  if (keyspace.ping_timeout == 0s) keyspace.ping_interval = 0s;
  if (keyspace.progress_interval == 0s) keyspace.progress_interval = Keyspace().progress_interval;
  keyspace.progress_interval = std::max<Duration>(keyspace.progress_interval, 100ms);
  return {};
}

Or<std::optional<tls::Settings>> versions_and_ciphers(const EtcdFlags& flags, tls::Settings settings) {
  settings.ciphers = split(flags.cipher_suites, ',');
  for (const auto& cipher : settings.ciphers) {
    if (!tls::known_cipher(cipher)) return wrong("--cipher-suites", "'" + cipher + "' is no cipher suite");
  }
  for (const auto& [flag, text, to] :
       {std::tuple("--tls-min-version", flags.tls_min_version, &settings.lowest),
        std::tuple("--tls-max-version", flags.tls_max_version, &settings.highest)}) {
    if (text.empty()) continue;
    const auto version = tls::parse_version(text);
    if (!version) return wrong(flag, "must be TLS1.2 or TLS1.3");
    *to = *version;
  }
  return settings;
}

// As etcd has it: a trusted CA is for checking certificates, so clients must then show one.
Or<std::optional<tls::Settings>> tls_of(const EtcdFlags& flags, const EtcdFlags::Tls& files,
                                        const std::string& prefix, const std::string& made_in) {
  tls::Settings settings;
  settings.names = {
      .certificate = prefix + "cert-file", .key = prefix + "key-file", .ca = prefix + "trusted-ca-file"};
  if (files.cert_file.empty() && files.key_file.empty() && files.automatic) {
    if (files.client_cert_auth || !files.trusted_ca_file.empty()) {
      return wrong(prefix + "auto-tls",
                   "makes a certificate that nobody signed: to check those of others, name " +
                       settings.names.certificate + " and " + settings.names.key);
    }
    settings.verify = false;
    settings.certificate = made_in + "/cert.pem";
    settings.key = made_in + "/key.pem";
    return versions_and_ciphers(flags, std::move(settings));
  }
  if (files.cert_file.empty() && files.key_file.empty()) {
    if (!files.client_cert_auth) return std::nullopt;
    return wrong(prefix + "client-cert-auth",
                 "needs " + settings.names.certificate + " and " + settings.names.key);
  }
  // The system's CAs sign for everybody.
  if (files.client_cert_auth && files.trusted_ca_file.empty()) {
    return wrong(prefix + "client-cert-auth", "needs " + settings.names.ca);
  }
  if (files.cert_file.empty() || files.key_file.empty()) {
    return wrong(settings.names.certificate, "goes together with " + settings.names.key);
  }
  if (!files.allowed_cn.empty() && !files.allowed_hostname.empty()) {
    return wrong(prefix + "cert-allowed-cn", "does not go together with " + prefix + "cert-allowed-hostname");
  }
  settings.certificate = files.cert_file;
  settings.key = files.key_file;
  settings.ca = files.trusted_ca_file;
  settings.crl = files.crl_file;
  settings.allowed_cns = split(files.allowed_cn, ',');
  settings.allowed_hosts = split(files.allowed_hostname, ',');
  settings.verify = files.client_cert_auth || !files.trusted_ca_file.empty();
  return versions_and_ciphers(flags, std::move(settings));
}

Or<Keyspace> keyspace_of(const EtcdFlags& flags) {
  Keyspace keyspace;
  keyspace.name = "default";
  keyspace.protocol = flags.protocol;
  if (flags.protocol == "auto") let_the_leader_choose(keyspace);
  auto listen = addresses("--listen-client-urls", flags.listen_client_urls);
  if (!listen) return std::unexpected(listen.error());
  keyspace.listen = std::move(*listen);
  if (!flags.listen_client_http_urls.empty()) {
    auto more = addresses("--listen-client-http-urls", flags.listen_client_http_urls);
    if (!more) return std::unexpected(more.error());
    for (auto& address : *more) {
      if (std::ranges::find(keyspace.listen, address) == keyspace.listen.end())
        keyspace.listen.push_back(std::move(address));
    }
  }
  auto advertised =
      addresses("--advertise-client-urls",
                flags.advertise_client_urls.empty() ? flags.listen_client_urls : flags.advertise_client_urls);
  if (!advertised) return std::unexpected(advertised.error());
  keyspace.client_urls = urls_of(*advertised);
  if (auto set = set_timing(flags, keyspace); !set) return std::unexpected(set.error());
  keyspace.quota = quota_of(flags.quota_backend_bytes);
  if (flags.snapshot_count != 0) keyspace.flush_after_entries = flags.snapshot_count;
  const std::string made_in = data_directory(flags) + "/fixtures/client";  // where etcd keeps them
  auto tls = tls_of(flags, flags.client_tls, "--", made_in);
  if (!tls) return std::unexpected(tls.error());
  keyspace.tls = std::move(*tls);
  if (keyspace.tls && keyspace.tls->certificate == made_in + "/cert.pem") keyspace.make_certificate = made_in;
  if (!flags.listen_metrics_urls.empty()) {
    auto metrics = addresses("--listen-metrics-urls", flags.listen_metrics_urls);
    if (!metrics) return std::unexpected(metrics.error());
    keyspace.listen_metrics = std::move(*metrics);
  }
  for (const auto* listening : {&keyspace.listen, &keyspace.listen_metrics}) {
    if (!keyspace.tls && std::ranges::any_of(*listening, &net::Address::tls)) {
      return wrong(listening == &keyspace.listen ? "--listen-client-urls" : "--listen-metrics-urls",
                   "https needs --cert-file and --key-file, or --auto-tls");
    }
  }
  if (auto set = set_limits(flags, keyspace); !set) return std::unexpected(set.error());
  if (auto set = set_users(flags, keyspace); !set) return std::unexpected(set.error());
  if (auto set = set_compaction(flags, keyspace); !set) return std::unexpected(set.error());
  return keyspace;
}

Or<void> set_peer_tls(const EtcdFlags& flags, Config& config) {
  const std::string made_in = config.data + "/fixtures/peer";
  auto tls = tls_of(flags, flags.peer_tls, "--peer-", made_in);
  if (!tls) return std::unexpected(tls.error());
  config.peer_tls = std::move(*tls);
  if (config.peer_tls && config.peer_tls->certificate == made_in + "/cert.pem")
    config.make_peer_certificate = made_in;
  config.dial_certificate = flags.peer_tls.client_cert_file;
  config.dial_key = flags.peer_tls.client_key_file;
  if (config.dial_certificate.empty() != config.dial_key.empty())
    return wrong("--peer-client-cert-file", "goes together with --peer-client-key-file");
  // As in etcd. The system's CAs sign for any host that a forged record may name.
  if (discovers(flags) && config.peer_tls && config.make_peer_certificate.empty() &&
      config.peer_tls->ca.empty() && config.peer_tls->allowed_cns.empty() &&
      config.peer_tls->allowed_hosts.empty()) {
    config.peer_tls->allowed_hosts = {
        flags.discovery_srv.substr(0, flags.discovery_srv.find_last_not_of('.') + 1)};
    config.peer_tls->host_check = tls::HostCheck::none;
  }
  if (config.peer_tls) return {};
  if (std::ranges::any_of(config.listen_peers, &net::Address::tls)) {
    return wrong("--listen-peer-urls",
                 "https needs --peer-cert-file and --peer-key-file, or --peer-auto-tls");
  }
  for (const auto& [id, info] : config.members) {
    if (!flags.started_before &&
        std::ranges::any_of(info.peer_urls, [](const auto& url) { return url.starts_with("https:"); })) {
      return wrong(discovers(flags) ? "--discovery-srv" : "--initial-cluster",
                   "'" + info.name +
                       "' has an https URL, which needs --peer-cert-file and "
                       "--peer-key-file, or --peer-auto-tls");
    }
  }
  return {};
}

// Certificates do not make an http URL secure.
void note_plain_text(Config& config) {
  const auto note = [&](bool tls, const std::vector<net::Address>& listen, const char* files,
                        const char* flag) {
    if (!tls || std::ranges::all_of(listen, &net::Address::tls)) return;
    config.notes.push_back(std::string(files) + " does not cover the http URLs of " + flag +
                           ": they are plain text");
  };
  const Keyspace& keyspace = config.keyspaces.front();
  note(keyspace.tls.has_value(), keyspace.listen, "--cert-file", "--listen-client-urls");
  note(config.peer_tls.has_value(), config.listen_peers, "--peer-cert-file", "--listen-peer-urls");
}

}  // namespace

std::string data_directory(const EtcdFlags& flags) {
  return flags.data_dir.empty() ? flags.name + ".etcd" : flags.data_dir;
}

std::expected<Config, std::string> from_etcd_flags(const EtcdFlags& flags, const net::Dns& dns) {
  Config config;
  config.source = "flags";
  config.cluster = flags.initial_cluster_token;
  config.name = flags.name;
  config.data = data_directory(flags);
  config.log_directory = flags.wal_dir;
  config.log_level = flags.log_level;
  if (flags.log_outputs != "default") config.log_outputs = split(flags.log_outputs, ',');
  if (flags.initial_cluster_state != "new" && flags.initial_cluster_state != "existing") {
    return wrong("--initial-cluster-state", "must be new or existing");
  }
  config.join = flags.initial_cluster_state == "existing";
  auto listen = addresses("--listen-peer-urls", flags.listen_peer_urls);
  if (!listen) return std::unexpected(listen.error());
  config.listen_peers = std::move(*listen);
  if (auto set = set_members(flags, dns, config); !set) return std::unexpected(set.error());
  if (flags.self_signed_cert_validity == 0 && (flags.client_tls.automatic || flags.peer_tls.automatic))
    return wrong("--self-signed-cert-validity", "must be at least 1 year");
  // A certificate writes the year with four digits.
  config.certificate_years =
      static_cast<int>(std::min<std::uint64_t>(flags.self_signed_cert_validity, 7'000));
  if (auto set = set_peer_tls(flags, config); !set) return std::unexpected(set.error());
  auto keyspace = keyspace_of(flags);
  if (!keyspace) return std::unexpected(keyspace.error());
  if (std::cmp_not_equal(keyspace->password_cost, flags.bcrypt_cost)) {
    config.warnings.push_back("--bcrypt-cost must be from " + std::to_string(api::etcd::least_password_cost) +
                              " to " + std::to_string(api::etcd::most_password_cost) +
                              "; passwords are hashed with " + std::to_string(keyspace->password_cost));
  }
  if (keyspace->compaction_revisions != 0 && parse_go_duration(flags.auto_compaction_retention)) {
    config.warnings.push_back("--auto-compaction-retention is a duration, but the mode is revision: " +
                              std::to_string(keyspace->compaction_revisions) + " revisions are kept");
  }
  if (flags.max_request_bytes > largest_request_bytes) {
    config.warnings.push_back("--max-request-bytes counts as " + std::to_string(largest_request_bytes) +
                              ": members can not send each other larger requests");
  }
  keyspace->far.name = config.name;
  config.keyspaces.push_back(std::move(*keyspace));
  note_plain_text(config);
  return config;
}

}  // namespace quorate::server
