#include "config/keyspace_text.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <sstream>

#include "cluster/names.h"
#include "config/far_keys.h"
#include "config/section.h"
#include "consul/service/consul_config.h"

namespace quorate::server {
namespace {

constexpr std::array of_the_node = {"name",      "model",          "protocol", "listen",
                                    "advertise", "listen_metrics", "runs_pool"};
// What [[keyspace]] can not say.
constexpr const char* loopback_key = "loopback_only";
constexpr const char* admin_key = "runs_pool";
constexpr const char* first_users_key = "first_users";
constexpr const char* anonymous_key = "certificates_name_no_user";

std::string written(const toml::table& table) {
  std::ostringstream text;
  text << table;
  return text.str();
}

// A file takes at most a million of any unit.
std::string in_units(Duration time) {
  constexpr int most = 1'000'000;
  if (time / 1ms <= most) return std::to_string(time / 1ms) + "ms";
  return time / 1s <= most ? std::to_string(time / 1s) + "s" : std::to_string(time / 1h) + "h";
}

toml::array array_of(const std::vector<std::string>& texts, const std::string& one_more = {}) {
  toml::array all;
  for (const auto& text : texts) all.push_back(text);
  if (!one_more.empty()) all.push_back(one_more);
  return all;
}

toml::table tls_table(const tls::Settings& tls) {
  toml::table table{{"require_certificate", tls.verify}};
  const auto path = [&](const char* key, const std::string& file) {
    if (!file.empty()) table.insert(key, std::filesystem::absolute(file).string());
  };
  const auto version = [&](const char* key, tls::Version its) {
    if (its != tls::Version::any) table.insert(key, its == tls::Version::tls12 ? "TLS1.2" : "TLS1.3");
  };
  const auto list = [&](const char* key, toml::array all) {
    if (!all.empty()) table.insert(key, std::move(all));
  };
  path("certificate", tls.certificate);
  path("key", tls.key);
  path("ca", tls.ca);
  path("crl", tls.crl);
  version("min_version", tls.lowest);
  version("max_version", tls.highest);
  list("allowed_cn", array_of(tls.allowed_cns, tls.allowed_cn));
  list("allowed_host", array_of(tls.allowed_hosts, tls.allowed_host));
  list("ciphers", array_of(tls.ciphers));
  return table;
}

bool serves_tls(const Keyspace& keyspace) {
  return keyspace.tls && std::ranges::any_of(keyspace.listen, &net::Address::tls);
}

// Time-outs that are not named adapt.
void put_timing(toml::table& table, const Keyspace& keyspace) {
  if (keyspace.far.adapts) return;
  table.insert("heartbeat", in_units(keyspace.heartbeat));
  table.insert("election_timeout", in_units(keyspace.election_timeout));
}

// What etcd's flags can say.
toml::table table_of_flags(const Keyspace& keyspace) {
  const auto number = [](auto value) { return static_cast<std::int64_t>(value); };
  toml::table table{{"flush_after_entries",
                     std::clamp<std::int64_t>(number(keyspace.flush_after_entries), 100, 100'000'000)},
                    {"compaction_period", in_units(keyspace.compaction_period)},
                    {"compaction_revisions", keyspace.compaction_revisions},
                    {"audit_period", in_units(keyspace.audit_period)},
                    {"audit_at_start", keyspace.audit_at_start},
                    {"strict_reconfiguration", keyspace.strict_reconfiguration},
                    {"max_request_bytes", number(keyspace.max_request_bytes)},
                    {"max_txn_ops", number(keyspace.max_txn_ops)},
                    {"max_concurrent_streams", number(keyspace.max_concurrent_streams)},
                    {"ping_min_time", in_units(keyspace.ping_min_time)},
                    {"ping_interval", in_units(keyspace.ping_interval)},
                    {"ping_timeout", in_units(keyspace.ping_timeout)},
                    {"progress_interval", in_units(keyspace.progress_interval)},
                    {"gateway", keyspace.gateway},
                    {"hosts", array_of(keyspace.hosts)},
                    {"cors", array_of(keyspace.cors)},
                    {"auth_token_ttl", in_units(keyspace.token_ttl)},
                    {"bcrypt_cost", number(keyspace.password_cost)}};
  put_timing(table, keyspace);
  if (keyspace.quota != 0) table.insert("quota", number(keyspace.quota));
  if (const auto& jwt = keyspace.jwt) {
    std::string token = "jwt,sign-method=" + jwt->method + ",ttl=" + std::to_string(jwt->ttl / 1s) + "s";
    if (!jwt->public_key.empty()) token += ",pub-key=" + std::filesystem::absolute(jwt->public_key).string();
    if (!jwt->private_key.empty())
      token += ",priv-key=" + std::filesystem::absolute(jwt->private_key).string();
    table.insert("auth_token", token);
  }
  return table;
}

// A value that is not TOML is a string: nobody types the quotes of quota="1GiB" in a shell.
std::expected<void, std::string> put_setting(toml::table& table, const std::string& setting) {
  const std::size_t equals = setting.find('=');
  const auto trimmed = [](std::string text) {
    text.erase(0, text.find_first_not_of(" \t"));
    return text.erase(text.find_last_not_of(" \t\r") + 1);
  };
  const std::string key = trimmed(setting.substr(0, equals));
  if (equals == std::string::npos || key.empty())
    return std::unexpected("a setting must be KEY=VALUE, and is \"" + one_line(setting) + "\"");
  if (std::ranges::count(of_the_node, key) != 0 || key.starts_with(first_users_key))
    return std::unexpected("'" + key + "' is no setting of a pool's keyspace");
  const std::string value = trimmed(setting.substr(equals + 1));
  toml::table* into = &table;
  std::string last = key;
  for (std::size_t dot = 0; (dot = last.find('.')) != std::string::npos; last.erase(0, dot + 1)) {
    into = into->emplace<toml::table>(last.substr(0, dot)).first->second.as_table();
    if (into == nullptr) return std::unexpected("'" + one_line(last.substr(0, dot)) + "' is no table");
  }
  try {
    auto parsed = toml::parse("value = " + value);
    if (parsed.size() != 1) return std::unexpected("the value of '" + one_line(key) + "' must be one line");
    parsed.get("value")->visit([&](auto& node) { into->insert_or_assign(last, std::move(node)); });
  } catch (const toml::parse_error&) {
    into->insert_or_assign(last, value);
  }
  return {};
}

std::map<std::string, std::string> first_users_of(const toml::table& table) {
  std::map<std::string, std::string> found;
  if (const toml::table* users = table[first_users_key].as_table()) {
    for (const auto& [name, hash] : *users) found.emplace(name.str(), hash.value_or(std::string()));
  }
  return found;
}

}  // namespace

std::map<std::string, std::string> first_users_in(const std::string& text) {
  return first_users_of(toml::parse(text));
}

std::string whole_text_of(const Keyspace& keyspace) {
  toml::table table = keyspace.table.empty() ? table_of_flags(keyspace) : toml::parse(keyspace.table);
  table.erase("tls");
  if (serves_tls(keyspace)) table.insert("tls", tls_table(*keyspace.tls));
  return written(table);
}

std::expected<std::string, std::string> with_setting(const std::string& text,
                                                     const std::string& setting) try {
  toml::table table = toml::parse(text);
  if (auto put = put_setting(table, setting); !put) return std::unexpected(put.error());
  return written(table);
} catch (const toml::parse_error& error) {
  return std::unexpected("its settings are not TOML: " + one_line(std::string(error.description())));
}

bool is_node_name(const std::string& name) { return cluster::is_plain_name(name, "-_."); }

PoolHost pool_host(const Config& node) {
  if (!node.pool.seeds.empty() && !node.listen_peers.empty())  // it has joined, and listens alike for all
    return {node.listen_peers.front().host, node.pool.host};
  if (!node.pool.host.empty() || node.keyspaces.empty()) return {node.pool.host, node.pool.host};
  const Keyspace& first = node.keyspaces.front();
  PoolHost host{"127.0.0.1", {}};
  for (const auto& address : first.listen) {
    if (address.path.empty() && is_loopback(host.listens)) host.listens = address.host;
  }
  host.advertised = host.listens;
  for (const auto& url : first.client_urls) {
    const auto address = net::parse_address(url);
    if (address && !is_loopback(address->host)) return {host.listens, address->host};
  }
  return host;
}

const Keyspace* guard_in_file(const Config& node) {
  auto first = std::ranges::find(node.keyspaces, "etcd", &Keyspace::model);
  if (first == node.keyspaces.end()) first = std::ranges::find(node.keyspaces, "consul", &Keyspace::model);
  // A ledger comes last, because a chain can be in no pool.
  if (first == node.keyspaces.end())
    first = std::ranges::find_if(node.keyspaces, [](const Keyspace& each) { return !each.ethereum; });
  if (first == node.keyspaces.end()) first = node.keyspaces.begin();
  return first == node.keyspaces.end() ? nullptr : &*first;
}

bool says_runs_pool(const std::string& text) {
  try {
    return toml::parse(text)[admin_key].value_or(false);
  } catch (const toml::parse_error&) {
    return false;
  }
}

bool runs_pool(const Keyspace& keyspace, const Config& node) {
  const Keyspace* guard = guard_in_file(node);
  return guard != nullptr ? guard->name == keyspace.name : keyspace.runs_pool;
}

std::string text_of(const Keyspace& keyspace, const Config& node) {
  toml::table table = keyspace.table.empty() ? table_of_flags(keyspace) : toml::parse(keyspace.table);
  for (const char* key : of_the_node) table.erase(key);
  table.erase("tls");
  table.erase("ethereum");  // it never moves, and has secrets
  if (keyspace.consul) table.insert_or_assign("consul", toml::parse(consul_for_agents(keyspace)));
  if (serves_tls(keyspace)) table.insert("tls", tls_table(*keyspace.tls));
  const auto is_local = [](const net::Address& address) {
    return !address.path.empty() || is_loopback(address.host);
  };
  if (std::ranges::all_of(keyspace.listen, is_local)) table.insert(loopback_key, true);
  if (runs_pool(keyspace, node)) table.insert(admin_key, true);
  if (serves_tls(keyspace) && !keyspace.users_by_certificate) table.insert(anonymous_key, true);
  return written(table);
}

std::expected<std::string, std::string> text_of(const std::vector<std::string>& given,
                                                const std::string& model, const Keyspace& like,
                                                const std::map<std::string, std::string>& first_users) {
  toml::table table;
  put_timing(table, like);
  if (model == "etcd" || model == "redis") table.insert("quota", "2GiB");
  if (serves_tls(like)) table.insert("tls", tls_table(*like.tls));
  if (serves_tls(like) && like.tls->verify && !like.users_by_certificate) table.insert(anonymous_key, true);
  for (const auto& setting : given) {
    if (setting == "tls=true" && serves_tls(like)) continue;
    if (auto put = put_setting(table, setting); !put) return std::unexpected(put.error());
  }
  if (table["tls"].value<bool>() == false) table.erase("tls");
  if (!first_users.empty()) {
    toml::table users;
    for (const auto& [name, hash] : first_users) users.insert(name, hash);
    table.insert(first_users_key, std::move(users));
  }
  return written(table);
}

std::string tls_setting_like(const Keyspace& like) {
  if (!serves_tls(like)) return {};
  toml::table table = tls_table(*like.tls);
  table.is_inline(true);
  return "tls=" + written(table);
}

void show_own_certificate(Keyspace& keyspace, const Config& node) {
  const Keyspace* guard = guard_in_file(node);
  const tls::Settings* own = guard != nullptr && serves_tls(*guard) ? &*guard->tls : nullptr;
  if (!node.keyspaces.empty() && serves_tls(node.keyspaces.front())) own = &*node.keyspaces.front().tls;
  if (!keyspace.tls || (own == nullptr && node.pool.certificate.empty())) return;
  keyspace.tls->certificate = own != nullptr ? own->certificate : node.pool.certificate;
  keyspace.tls->key = own != nullptr ? own->key : node.pool.key;
}

std::expected<Keyspace, std::string> keyspace_of(const KeyspaceText& told, const Config& node,
                                                 const std::vector<std::string>& protocols,
                                                 const std::vector<std::string>& models) {
  toml::table table;
  try {
    table = toml::parse(told.text);
  } catch (const toml::parse_error& error) {
    return std::unexpected("its settings are not TOML: " + one_line(std::string(error.description())));
  }
  const PoolHost host = pool_host(node);
  const bool hidden = table[loopback_key].value_or(false) && !is_loopback(host.listens);
  const bool admin = table[admin_key].value_or(false);
  const bool anonymous = table[anonymous_key].value_or(false);
  auto first_users = first_users_of(table);
  for (const char* key : {loopback_key, admin_key, anonymous_key, first_users_key}) table.erase(key);
  table.insert_or_assign("name", told.name);
  table.insert_or_assign("model", told.model);
  table.insert_or_assign("protocol", told.protocol);
  table.insert_or_assign("listen", net::to_string({host.listens, told.port}));
  table.insert_or_assign("advertise", net::to_string({host.advertised, told.port}));
  auto keyspace = read_keyspace_table(written(table), protocols, models);
  if (!keyspace) return keyspace;
  put_at_site(*keyspace, node);
  show_own_certificate(*keyspace, node);
  if (hidden) keyspace->client_urls.clear();
  keyspace->hidden = hidden;
  keyspace->runs_pool = admin;
  keyspace->first_users = std::move(first_users);
  if (anonymous) keyspace->users_by_certificate = false;
  if (!keyspace->consul) return keyspace;
  if (auto settled = settle_agent(*keyspace, node.pool); !settled) return std::unexpected(settled.error());
  return keyspace;
}

std::string why_unmovable(const Keyspace& keyspace) {
  if (keyspace.zookeeper.reconfig) return "ZooKeeper's clients change its members (reconfig)";
  if (keyspace.consul) return "only its servers' files have its tokens and its settings";
  if (keyspace.ethereum) return "each of its nodes has a pool of transactions and filters of its own";
  return {};
}

}  // namespace quorate::server
