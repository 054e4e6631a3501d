// The TOML form of a Config. Every key is known or an error; every error names file, line and key.
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "config/client_limits.h"
#include "config/config.h"
#include "config/declared_settings.h"
#include "config/far_keys.h"
#include "config/keyspace_text.h"
#include "config/paths.h"
#include "config/reachable.h"
#include "config/section.h"
#include "consul/service/consul_config.h"
#include "etcd/api/password.h"
#include "etcd/config/auth_token.h"
#include "ethereum/service/ethereum_config.h"
#include "redis/service/redis_config.h"
#include "zookeeper/config/zoo_cfg.h"
#include "zookeeper/config/zoo_security.h"

namespace quorate::server {
namespace {

constexpr const char* needs_certificate = "https needs a table [keyspace.tls] with certificate and key";

tls::Version read_version(Section& section, const std::string& key) {
  const auto text = section.choice(key, "", {"TLS1.2", "TLS1.3"});
  return tls::parse_version(text).value_or(tls::Version::any);
}

// [node.tls] or [keyspace.tls]. `verify`: of who connects here.
tls::Settings read_tls(Section& section, const std::string& name) {
  tls::Settings settings;
  settings.names = {.certificate = name + ".certificate", .key = name + ".key", .ca = name + ".ca"};
  settings.certificate = section.file("certificate");
  settings.key = section.file("key");
  if (settings.certificate.empty() || settings.key.empty()) {
    section.missing(settings.certificate.empty() ? "certificate" : "key",
                    "certificate and key must both be named");
  }
  settings.ca = section.file("ca");
  settings.crl = section.file("crl");
  settings.allowed_cns = section.texts("allowed_cn");
  settings.allowed_hosts = section.texts("allowed_host");
  settings.lowest = read_version(section, "min_version");
  settings.highest = read_version(section, "max_version");
  section.for_each_text("ciphers", [&](const toml::node& node, const std::string& cipher) {
    if (!tls::known_cipher(cipher))
      section.fail(node, "ciphers", "\"" + cipher + "\" is no cipher suite (IANA's names)");
    settings.ciphers.push_back(cipher);
  });
  settings.verify = section.flag("require_certificate", !settings.ca.empty());
  if (settings.verify && settings.ca.empty()) {  // the system's CAs sign for everybody
    section.missing("ca", "the CA that signs accepted certificates; or set require_certificate = false");
  }
  section.finish();
  return settings;
}

void read_peers(Section& section, Config& config) {
  section.for_each_text("peers", [&](const toml::node& node, const std::string& text) {
    const auto equals = text.find('=');
    std::uint64_t id = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + std::min(equals, text.size()), id);
    if (equals == std::string::npos || error != std::errc() || end != text.data() + equals || id == 0) {
      section.fail(node, "peers",
                   "\"" + text + "\" must be ID=HOST:PORT with an ID from 1, such as \"1=127.0.0.1:7001\"");
    }
    auto address = net::parse_address(text.substr(equals + 1));
    if (!address) section.fail(node, "peers", address.error());
    if (config.peer_tls && text.find("://") == std::string::npos) address->tls = true;
    if (address->tls && !config.peer_tls) {
      section.fail(node, "peers",
                   "https needs certificates: a table [node.tls] with certificate, key and ca");
    }
    if (config.members.contains(NodeId(id))) {
      section.fail(node, "peers", "node " + std::to_string(id) + " is there twice");
    }
    for (const auto& [other, info] : config.members) {
      if (info.peer_urls.front() != net::to_url(*address)) continue;
      section.fail(node, "peers",
                   "nodes " + to_string(other) + " and " + std::to_string(id) + " have the same address");
    }
    config.members[NodeId(id)] = {
        .name = "n" + std::to_string(id), .peer_urls = {net::to_url(*address)}, .client_urls = {}};
  });
}

void read_node(Section& section, Config& config) {
  const auto* id = section.find("id");
  config.id = NodeId(section.number("id", 0, 1, INT64_MAX));
  config.join = section.flag("join", false);
  config.data = section.file("data");
  if (config.data.empty()) section.missing("data", "the directory that holds the node's state");
  if (auto tls = section.table("tls")) config.peer_tls = read_tls(*tls, "node.tls");
  read_peers(section, config);
  config.listen_peers = section.addresses("listen", config.peer_tls.has_value());
  if (config.id.none() && !config.join) {
    section.missing("id", "a number from 1 that identifies this node in peers");
  }
  const auto self = config.members.find(config.id);
  if (!config.join && !config.members.empty() && self == config.members.end()) {
    section.fail(*id, "id", "node " + to_string(config.id) + " is not among peers");
  }
  if (config.members.empty()) {
    if (config.join) section.missing("peers", "the members of the cluster to join, as ID=HOST:PORT");
    config.members[config.id] = {.name = "n" + to_string(config.id), .peer_urls = {}, .client_urls = {}};
  }
  const auto& own = config.members.find(config.id);
  if (own != config.members.end()) config.peer_urls = own->second.peer_urls;
  if (const auto told = section.addresses("advertise", config.peer_tls.has_value()); !told.empty()) {
    config.peer_urls.clear();
    for (const auto& address : told) config.peer_urls.push_back(net::to_url(address));
  }
  if (config.listen_peers.empty()) {
    for (const auto& url : config.peer_urls)
      config.listen_peers.push_back(net::parse_own_address(url).value());
  }
  if (config.peer_urls.empty()) {
    for (const auto& address : config.listen_peers) config.peer_urls.push_back(net::to_url(address));
  }
  if (config.join && config.peer_urls.empty()) section.missing("listen", "where other nodes reach this one");
  config.name = section.text("name", config.id.none() ? "" : "n" + to_string(config.id));
  read_site(section, config);
  config.segment_bytes = section.bytes("log_segment", config.segment_bytes, 1U << 20U);
  config.log_bytes = section.bytes("log_limit", std::max(config.log_bytes, 4 * config.segment_bytes),
                                   4 * config.segment_bytes);
  config.log_directory = section.file("log");
  config.repair = section.choice("repair", "auto", {"auto", "refuse"}) == "auto";
  config.memory_bytes = section.bytes("memory", 0, 32U << 20U);
  config.cores = section.number("cores", 0, 1, most_cores);
  config.dashboard = section.choice("dashboard", config.dashboard, {"off", "read", "write"});
  config.pool.zone = read_plain_name(section, "zone");
  config.pool.host = section.text("host", "");
  if (const auto& host = config.pool.host;
      !host.empty() && (is_wildcard(host) || !net::parse_address(net::to_string({host, 1}))))
    section.fail(*section.find("host"), "host",
                 "must be a name or an address at which clients reach this node, without a port");
  config.pool.rebuild_after = section.duration("rebuild_after", config.pool.rebuild_after, 0s, 100'000h);
  section.finish();
}

void read_users(Section& section, Keyspace& keyspace) {
  auto jwt = parse_auth_token(section.text("auth_token", "simple"));
  if (!jwt) section.fail(*section.find("auth_token"), "auth_token", jwt.error());
  keyspace.jwt = std::move(*jwt);
  if (keyspace.jwt) {
    for (std::string* path : {&keyspace.jwt->public_key, &keyspace.jwt->private_key}) {
      const auto expanded = expand_home(*path);
      if (!expanded) section.fail(*section.find("auth_token"), "auth_token", expanded.error());
      *path = *expanded;
    }
  }
  keyspace.token_ttl = section.duration("auth_token_ttl", keyspace.token_ttl, 1s, 100'000h);
  keyspace.password_cost =
      static_cast<int>(section.number("bcrypt_cost", api::etcd::usual_password_cost,
                                      api::etcd::least_password_cost, api::etcd::most_password_cost));
  keyspace.users_by_certificate = keyspace.tls && keyspace.tls->verify;
}

void read_client_limits(Section& section, Keyspace& keyspace) {
  keyspace.max_request_bytes =
      section.bytes("max_request_bytes", keyspace.max_request_bytes, 1024, largest_request_bytes);
  keyspace.max_txn_ops =
      static_cast<std::uint32_t>(section.number("max_txn_ops", keyspace.max_txn_ops, 1, INT32_MAX));
  keyspace.max_concurrent_streams = static_cast<std::uint32_t>(
      section.number("max_concurrent_streams", keyspace.max_concurrent_streams, 1, UINT32_MAX));
  keyspace.ping_min_time = section.duration("ping_min_time", keyspace.ping_min_time, 0s, 24h);
  keyspace.ping_interval = section.duration("ping_interval", keyspace.ping_interval, 0s, 1000h);
  keyspace.ping_timeout = section.duration("ping_timeout", keyspace.ping_timeout, 1s, 24h);
  keyspace.progress_interval = section.duration("progress_interval", keyspace.progress_interval, 100ms, 24h);
  if (auto table = section.table("limits")) keyspace.limits = read_limits(*table);
  keyspace.gateway = section.flag("gateway", true);
  keyspace.hosts = section.texts("hosts");
  keyspace.cors = section.texts("cors");
}

Zookeeper read_zookeeper(Section& section, Zookeeper settings) {
  settings.tick = section.duration("tick_time", settings.tick, 10ms, 600s);
  settings.min_session_timeout = section.duration("min_session_timeout", 0s, 0s, 24h);
  settings.max_session_timeout = section.duration("max_session_timeout", 0s, 0s, 24h);
  settings.max_request_bytes =
      section.bytes("max_request_bytes", settings.max_request_bytes, 1024, largest_request_bytes);
  settings.max_client_connections = section.number("max_client_connections", 0, 0, 1'000'000);
  if (section.find("words")) settings.words = section.texts("words");
  settings.super_digest = section.text("super_digest", "");
  settings.password = section.text("password", "");
  const auto algorithm = digest_algorithm_named(section.text("digest_algorithm", settings.digest_algorithm));
  if (!algorithm)
    section.fail(*section.find("digest_algorithm"), "digest_algorithm",
                 "must be a hash, such as \"SHA-256\"");
  settings.digest_algorithm = *algorithm;
  settings.skip_acl = section.flag("skip_acl", false);
  settings.enforce_quota = section.flag("enforce_quota", false);
  settings.reconfig = section.flag("reconfig", false);
  section.finish();
  return settings;
}

struct KnownNames {
  const std::vector<std::string>& protocols;
  const std::vector<std::string>& models;
};

void read_protocol(Section& section, const KnownNames& known, Keyspace& keyspace) {
  if (section.text("protocol", "") != "auto") {
    keyspace.protocol = section.choice("protocol", "raft", known.protocols);
    return;
  }
  let_the_leader_choose(keyspace);
}

Keyspace read_keyspace(Section& section, const KnownNames& known) {
  Keyspace keyspace;
  keyspace.name = section.text("name", "");
  if (keyspace.name.empty()) section.missing("name", "the same at every node");
  const auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (!std::ranges::all_of(keyspace.name, plain) || keyspace.name.size() > 64) {
    section.fail(*section.find("name"), "name", "must be at most 64 letters, digits, '-' and '_'");
  }
  read_protocol(section, known, keyspace);
  keyspace.model = section.choice("model", "etcd", known.models);
  refuse_other_models_keys(section, keyspace.model);
  if (auto table = section.table("tls")) keyspace.tls = read_tls(*table, "keyspace.tls");
  const bool tls = keyspace.tls.has_value();
  keyspace.listen = section.addresses("listen", tls);
  for (const auto& address : keyspace.listen) {
    if (address.tls && !tls) section.fail(*section.find("listen"), "listen", needs_certificate);
  }
  if (keyspace.listen.empty()) section.missing("listen", "where clients connect, such as \"127.0.0.1:2379\"");
  for (const auto& address : section.addresses("advertise", tls))
    keyspace.client_urls.push_back(net::to_url(address));
  keyspace.listen_metrics = section.addresses("listen_metrics", false);
  for (const auto& address : keyspace.listen_metrics) {
    if (address.tls && !tls)
      section.fail(*section.find("listen_metrics"), "listen_metrics", needs_certificate);
  }
  keyspace.heartbeat = section.duration("heartbeat", keyspace.heartbeat, 1ms, 60s);
  keyspace.election_timeout = section.duration("election_timeout", keyspace.election_timeout, 10ms, 600s);
  if (keyspace.election_timeout < 3 * keyspace.heartbeat) {
    const auto* node = section.raw().get("election_timeout");
    const auto* other = section.raw().get("heartbeat");
    section.fail(
        node ? *node : *other, node ? "election_timeout" : "heartbeat",
        "election_timeout must be at least three times heartbeat, or one lost message costs the leader");
  }
  keyspace.flush_after_entries =
      section.number("flush_after_entries", keyspace.flush_after_entries, 100, 100'000'000);
  keyspace.cache_bytes = section.bytes("cache", keyspace.cache_bytes, 1U << 20U);
  keyspace.compaction_period = section.duration("compaction_period", 0s, 0s, 100'000h);
  keyspace.compaction_revisions =
      static_cast<std::int64_t>(section.number("compaction_revisions", 0, 0, 1'000'000'000'000));
  keyspace.quota = section.quota("quota");
  keyspace.audit_period = section.duration("audit_period", 0s, 0s, 100'000h);
  keyspace.audit_at_start = section.flag("audit_at_start", false);
  keyspace.strict_reconfiguration = section.flag("strict_reconfiguration", true);
  keyspace.resting_clock = section.flag("resting_clock", false);
  keyspace.verifiable = section.flag("verifiable", false);
  keyspace.verifiable_keep = section.number("verifiable_keep", keyspace.verifiable_keep, 0, INT64_MAX);
  if (auto table = section.table("options")) {
    for (const auto& option : table->raw()) {
      const std::string name(option.first.str());
      keyspace.options[name] = table->number(name, 0, 0, INT32_MAX);
    }
  }
  read_far_keys(section, keyspace);
  read_users(section, keyspace);
  read_client_limits(section, keyspace);
  if (section.raw().contains("max_request_bytes"))
    keyspace.zookeeper.max_request_bytes = keyspace.max_request_bytes;
  if (auto table = section.table("zookeeper"))
    keyspace.zookeeper = read_zookeeper(*table, keyspace.zookeeper);
  keyspace.consul = read_consul(section, keyspace);
  check_redis(section);
  keyspace.shards = read_shards(section, keyspace);
  keyspace.ethereum = read_ethereum(section, keyspace);
  if (keyspace.client_urls.empty()) {
    for (const auto& address : keyspace.listen) keyspace.client_urls.push_back(net::to_url(address));
  }
  section.finish();
  keyspace.table = (std::ostringstream() << section.raw()).str();
  return keyspace;
}

Config read_all(const toml::table& root, const std::string& file, const KnownNames& known) {
  Config config;
  config.source = file;
  Section top(file, "", root);
  config.cluster = top.text("cluster", config.cluster);
  if (config.cluster.find('\n') != std::string::npos)
    top.fail(*top.find("cluster"), "cluster", "must be one line");
  config.log_outputs = top.files("log_outputs");
  config.log_level = top.choice("log_level", "info", {"debug", "info", "warn", "error"});
  const auto* node = top.find("node");
  if (!node) top.missing("[node]", "a table with id, data and peers");
  if (!node->is_table()) top.fail(*node, "node", "must be a table: [node]");
  Section node_section(file, "node", *node->as_table());
  read_node(node_section, config);

  const auto* keyspaces = top.find("keyspace");
  if (!keyspaces) top.missing("[[keyspace]]", "at least one table with name and listen");
  const auto* array = keyspaces->as_array();
  if (!array) top.fail(*keyspaces, "keyspace", "must be an array of tables: [[keyspace]]");
  for (const auto& element : *array) {
    if (!element.is_table()) top.fail(element, "keyspace", "must be an array of tables: [[keyspace]]");
    Section section(file, "keyspace", *element.as_table());
    Keyspace keyspace = read_keyspace(section, known);
    put_at_site(keyspace, config);
    for (const std::string& key : keys_without_effect(keyspace)) {
      const auto line = section.raw().at_path(key).node()->source().begin.line;
      config.warnings.push_back(file + ":" + std::to_string(line) + ": " +
                                has_no_effect(key, keyspace.model));
    }
    for (const auto& other : config.keyspaces) {
      if (other.name == keyspace.name)
        section.fail(element, "name", "keyspace \"" + keyspace.name + "\" is there twice");
      for (const auto& address : keyspace.listen) {
        if (net::wants_any_port(address) || std::ranges::find(other.listen, address) == other.listen.end())
          continue;
        section.fail(element, "listen",
                     to_string(address) + " is also the address of keyspace \"" + other.name + "\"");
      }
    }
    config.keyspaces.push_back(std::move(keyspace));
  }
  top.finish();
  return config;
}

// Relative paths count from where the server is started, and where nothing is there, from the file's folder:
// started from another one, a node finds its data again.
void find_beside(const std::string& file_name, Config& config) {
  const auto folder = std::filesystem::path(file_name).parent_path();
  const auto settle = [&](std::string& path) {
    std::error_code ignored;
    if (path.empty() || std::filesystem::exists(path, ignored)) return;
    const auto beside = folder / path;  // `path` itself if that is absolute
    if (std::filesystem::exists(beside, ignored)) path = beside.string();
  };
  const auto settle_tls = [&](std::optional<tls::Settings>& tls) {
    if (!tls) return;
    for (auto* path : {&tls->certificate, &tls->key, &tls->ca, &tls->crl}) settle(*path);
  };
  settle(config.data);
  settle(config.log_directory);
  settle_tls(config.peer_tls);
  for (auto& keyspace : config.keyspaces) settle_tls(keyspace.tls);
}

}  // namespace

std::expected<Config, std::string> parse_config(const std::string& text, const std::string& file_name,
                                                const std::vector<std::string>& protocols,
                                                const std::vector<std::string>& models) {
  try {
    return read_all(toml::parse(text, file_name), file_name, {protocols, models});
  } catch (const toml::parse_error& error) {
    return std::unexpected(file_name + ":" + std::to_string(error.source().begin.line) +
                           ": not valid TOML: " + one_line(std::string(error.description())));
  } catch (const Wrong& wrong) {
    return std::unexpected(one_line(wrong.words));
  }
}

std::expected<Keyspace, std::string> read_keyspace_table(const std::string& text,
                                                         const std::vector<std::string>& protocols,
                                                         const std::vector<std::string>& models) {
  try {
    const toml::table table = toml::parse(text);
    Section section("", "keyspace", table);
    return read_keyspace(section, {protocols, models});
  } catch (const toml::parse_error& error) {
    return std::unexpected("not valid TOML: " + one_line(std::string(error.description())));
  } catch (const Wrong& wrong) {  // nobody has seen the text, so its lines say nothing
    return std::unexpected(
        one_line(wrong.words.substr(std::min(wrong.words.find(' ') + 1, wrong.words.size()))));
  }
}

std::expected<Config, std::string> read_config(const std::string& file_name,
                                               const std::vector<std::string>& protocols,
                                               const std::vector<std::string>& models) {
  std::ifstream file(file_name);
  std::ostringstream text;
  if (!file || !(text << file.rdbuf())) {
    std::error_code ignored;
    const char* why = !std::filesystem::exists(file_name, ignored)
                          ? "cannot be read; name a TOML file that exists"
                      : std::filesystem::is_directory(file_name, ignored) ? "is a directory; name a TOML file"
                      : !file.is_open()                                   ? "cannot be read by this user"
                                        : "is empty; it needs a table [node] and a [[keyspace]]";
    return std::unexpected(file_name + ": " + why + " (see `quorate serve --help`)");
  }
  auto config = is_zoo_cfg(text.str()) ? parse_zoo_cfg(text.str(), file_name)
                                       : parse_config(text.str(), file_name, protocols, models);
  if (config) find_beside(file_name, *config);
  return config;
}

}  // namespace quorate::server
