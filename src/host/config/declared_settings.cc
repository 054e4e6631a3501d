#include "config/declared_settings.h"

#include <algorithm>

#include "config/section.h"
#include "consul/service/consul_config.h"
#include "etcd/config/etcd_settings.h"
#include "ethereum/service/ethereum_config.h"
#include "redis/service/redis_config.h"
#include "zookeeper/config/zoo_settings.h"

namespace quorate::server {
namespace {

const std::vector<ModelSettings>& all_model_settings() {
  static const std::vector<ModelSettings> all = {etcd_settings(), zookeeper_settings(), consul_settings(),
                                                 redis_settings(), ethereum_settings()};
  return all;
}

const ModelSettings* find_model_settings(std::string_view model) {
  const auto found = std::ranges::find(all_model_settings(), model, &ModelSettings::model);
  return found == all_model_settings().end() ? nullptr : &*found;
}

// Turning TLS on or off changes the scheme of every TCP address. Other changes leave a mix of schemes alone.
void copy_tls(const Keyspace& from, Keyspace& to) {
  const bool was_on = to.tls && std::ranges::any_of(to.listen, &net::Address::tls);
  const bool on = from.tls.has_value();
  // etcd's flags can demand certificates without taking them for users, which a table can not say.
  if (!(was_on && to.tls->verify && on && from.tls->verify))
    to.users_by_certificate = from.users_by_certificate;
  to.tls = from.tls;
  if (on == was_on) return;
  for (net::Address& address : to.listen) address.tls = on && address.path.empty();
  for (net::Address& address : to.listen_metrics) address.tls = address.tls && (on || to.metrics_tls);
  for (std::string& url : to.client_urls) {
    auto address = net::parse_own_address(url);
    if (!address) continue;
    address->tls = on && address->path.empty();
    url = net::to_url(*address);
  }
}

bool covers(std::string_view row, std::string_view key) {
  return key.starts_with(row) && (key.size() == row.size() || key[row.size()] == '.');
}

bool declares(const ModelSettings& model, std::string_view top_key) {
  return std::ranges::any_of(model.settings, [&](const auto& row) { return covers(top_key, row.key); });
}

}  // namespace

std::vector<DeclaredSetting> with_http2_settings(std::vector<DeclaredSetting> own) {
  own.insert(own.end(),
             {{"max_concurrent_streams", Applies::reconnect, &copy_fields<&Keyspace::max_concurrent_streams>},
              {"ping_min_time", Applies::reconnect, &copy_fields<&Keyspace::ping_min_time>},
              {"ping_interval", Applies::reconnect, &copy_fields<&Keyspace::ping_interval>},
              {"ping_timeout", Applies::reconnect, &copy_fields<&Keyspace::ping_timeout>}});
  return own;
}

std::vector<DeclaredSetting> settings_of_model(std::string_view model) {
  std::vector<DeclaredSetting> all = {{"quota", Applies::at_once, &copy_fields<&Keyspace::quota>},
                                      {"tls", Applies::reconnect, &copy_tls},
                                      {"hosts", Applies::reconnect, &copy_fields<&Keyspace::hosts>},
                                      {"cors", Applies::reconnect, &copy_fields<&Keyspace::cors>}};
  if (const ModelSettings* its = find_model_settings(model))
    all.insert(all.end(), its->settings.begin(), its->settings.end());
  return all;
}

Applies how_it_applies(std::string_view model, std::string_view key) {
  DeclaredSetting closest;
  for (const DeclaredSetting& row : settings_of_model(model)) {
    if (covers(row.key, key) && row.key.size() > closest.key.size()) closest = row;
  }
  return closest.applies;
}

std::vector<std::string> files_of(const Keyspace& keyspace) {
  const ModelSettings* its = find_model_settings(keyspace.model);
  auto files = its != nullptr && its->files != nullptr ? its->files(keyspace) : std::vector<std::string>();
  std::erase(files, "");
  return files;
}

void refuse_other_models_keys(Section& section, const std::string& model) {
  const ModelSettings* own = find_model_settings(model);
  for (const auto& [key, node] : section.raw()) {
    if (own != nullptr && declares(*own, key.str())) continue;
    std::string others;
    for (const ModelSettings& other : all_model_settings()) {
      if (declares(other, key.str()) && how_it_applies(other.model, key.str()) != Applies::no_effect)
        others.append(others.empty() ? "\"" : " or \"").append(other.model).append("\"");
    }
    if (others.empty()) continue;
    section.fail(node, std::string(key.str()),
                 "is not for the model \"" + model + "\"; it is for keyspaces whose model is " + others);
  }
}

std::vector<std::string> keys_without_effect(const Keyspace& keyspace) {
  std::vector<std::string> keys;
  const toml::table table = toml::parse(keyspace.table);
  for (const DeclaredSetting& row : settings_of_model(keyspace.model)) {
    if (row.applies == Applies::no_effect && table.at_path(row.key)) keys.emplace_back(row.key);
  }
  return keys;
}

std::string has_no_effect(const std::string& key, const std::string& model) {
  return "keyspace." + key + ": has no effect with the model \"" + model + "\"; remove it";
}

}  // namespace quorate::server
