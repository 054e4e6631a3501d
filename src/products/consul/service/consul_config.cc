#include "consul/service/consul_config.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <sstream>

#include "cluster/names.h"
#include "config/config.h"
#include "config/declared_settings.h"
#include "config/keyspace_text.h"
#include "config/reachable.h"
#include "config/section.h"

namespace quorate::server {
namespace {

void read_consul_acl(Section& section, Consul& consul) {
  consul.acl = section.flag("enabled", true);
  const std::string policy = section.choice("default_policy", "", {"deny", "allow"});
  if (consul.acl && policy.empty())
    section.missing("default_policy", R"("deny" or "allow": what holds where no rule does)");
  consul.default_allow = policy != "deny";
  consul.initial_management_token = section.text("initial_management_token", "");
  consul.default_token = section.text("default_token", "");
  consul.dns_token = section.text("dns_token", "");
  section.finish();
}

void read_consul_dns(Section& section, Consul& consul) {
  constexpr Duration longest = 24h * 365;
  consul.node_ttl = section.duration("node_ttl", 0s, 0s, longest);
  if (auto table = section.table("service_ttl")) {
    for (const auto& each : table->raw()) {
      const std::string name(each.first.str());
      consul.service_ttl[name] = table->duration(name, 0s, 0s, longest);
    }
  }
  consul.only_passing = section.flag("only_passing", false);
  consul.udp_answer_limit = section.number("udp_answer_limit", consul.udp_answer_limit, 1, 1000);
  consul.enable_truncate = section.flag("enable_truncate", false);
  section.finish();
}

void read_consul_checks(Section& section, Consul& consul) {
  consul.check_targets = section.texts("targets");
  consul.check_ca = section.file("ca");
  consul.check_certificate = section.file("certificate");
  consul.check_key = section.file("key");
  if (consul.check_certificate.empty() != consul.check_key.empty())
    section.missing(consul.check_key.empty() ? "key" : "certificate",
                    "certificate and key must both be named");
  section.finish();
}

void read_consul_table(Section& section, const Keyspace& keyspace, Consul& consul) {
  consul.datacenter = section.text("datacenter", consul.datacenter);
  for (char& c : consul.datacenter) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const auto plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (consul.datacenter.empty() || !std::ranges::all_of(consul.datacenter, plain))
    section.fail(*section.find("datacenter"), "datacenter", "must be letters, digits, '-' and '_'");
  consul.advertise = section.text("advertise", "");
  if (auto table = section.table("node_meta")) {
    for (const auto& each : table->raw()) {
      const std::string name(each.first.str());
      consul.node_meta[name] = table->text(name, "");
    }
  }
  consul.services = section.files("services");
  consul.kv_max_value_size =
      section.bytes("kv_max_value_size", consul.kv_max_value_size, 1024, largest_request_bytes / 4);
  if (consul.kv_max_value_size > keyspace.max_request_bytes && section.find("kv_max_value_size") != nullptr)
    section.fail(*section.find("kv_max_value_size"), "kv_max_value_size",
                 "may not exceed keyspace.max_request_bytes");
  consul.session_ttl_min = section.duration("session_ttl_min", consul.session_ttl_min, 1s, 24h);
  consul.listen_dns = section.addresses("listen_dns", false);
  if (std::ranges::any_of(consul.listen_dns, [](const auto& each) { return each.tls || !each.path.empty(); }))
    section.fail(*section.find("listen_dns"), "listen_dns", "must be HOST:PORT, such as \"127.0.0.1:8600\"");
  consul.dns_port = static_cast<std::uint16_t>(section.number("dns_port", 0, 1, UINT16_MAX));
  consul.domain = section.text("domain", consul.domain);
  if (auto table = section.table("acl")) read_consul_acl(*table, consul);
  if (auto table = section.table("dns")) read_consul_dns(*table, consul);
  if (auto table = section.table("checks")) read_consul_checks(*table, consul);
  section.finish();
}

template <auto... Fields>
void copy_consul(const Keyspace& from, Keyspace& to) {
  Consul consul = *to.consul;
  ((consul.*Fields = (*from.consul).*Fields), ...);
  to.consul = std::make_shared<const Consul>(std::move(consul));
}

// It also bounds kv_max_value_size.
void copy_consul_request_limits(const Keyspace& from, Keyspace& to) {
  to.max_request_bytes = from.max_request_bytes;
  copy_consul<&Consul::kv_max_value_size>(from, to);
}

}  // namespace

ModelSettings consul_settings() {
  using enum Applies;
  return {"consul",
          with_http2_settings({
              {"max_request_bytes", reconnect, &copy_consul_request_limits},
              max_txn_ops_setting,
              {"consul", restart},
              {"consul.kv_max_value_size", reconnect, &copy_consul<&Consul::kv_max_value_size>},
              {"consul.session_ttl_min", reconnect, &copy_consul<&Consul::session_ttl_min>},
              {"consul.acl", reconnect,
               &copy_consul<&Consul::acl, &Consul::default_allow, &Consul::initial_management_token,
                            &Consul::default_token, &Consul::dns_token>},
              {"consul.dns", reconnect,
               &copy_consul<&Consul::node_ttl, &Consul::service_ttl, &Consul::only_passing,
                            &Consul::udp_answer_limit, &Consul::enable_truncate>},
              {"consul.checks", reconnect,
               &copy_consul<&Consul::check_targets, &Consul::check_ca, &Consul::check_certificate,
                            &Consul::check_key>},
              {"consul.services", reload, &copy_consul<&Consul::services>},
              {"consul.node_meta", reload, &copy_consul<&Consul::node_meta>},
          }),
          [](const Keyspace& keyspace) { return keyspace.consul->services; }};
}

std::shared_ptr<const Consul> read_consul(Section& section, const Keyspace& keyspace) {
  auto table = section.table("consul");
  if (keyspace.model != "consul") return nullptr;
  auto consul = std::make_shared<Consul>();
  if (table) read_consul_table(*table, keyspace, *consul);
  consul->kv_max_value_size = std::min(consul->kv_max_value_size, keyspace.max_request_bytes);
  return consul;
}

std::vector<net::Address> dns_addresses(const Keyspace& keyspace) {
  std::vector<net::Address> all = keyspace.consul->listen_dns;
  for (const net::Address& each : keyspace.listen) {
    const net::Address address{each.host, keyspace.consul->dns_port};
    if (address.port != 0 && each.path.empty() && std::ranges::count(all, address) == 0)
      all.push_back(address);
  }
  return all;
}

std::string consul_for_agents(const Keyspace& keyspace) {
  const Consul& consul = *keyspace.consul;
  toml::table checks{{"targets", toml::array()}};
  for (const std::string& target : consul.check_targets) checks["targets"].as_array()->push_back(target);
  for (const auto& [key, file] :
       {std::pair("ca", consul.check_ca), std::pair("certificate", consul.check_certificate),
        std::pair("key", consul.check_key)}) {
    if (!file.empty()) checks.insert(key, std::filesystem::absolute(file).string());
  }
  toml::table table{{"checks", std::move(checks)}};
  std::vector<net::Address> dns = dns_addresses(keyspace);
  std::erase_if(dns, net::wants_any_port);
  const auto open = std::ranges::find_if(dns, [](const auto& each) { return !is_loopback(each.host); });
  if (open != dns.end()) {
    table.insert("dns_port", open->port);
  } else if (!dns.empty()) {
    table.insert("listen_dns", net::to_string({"127.0.0.1", dns.front().port}));
  }
  return (std::ostringstream() << table).str();
}

// Programs look for their agent at 127.0.0.1. Nodes on one machine have a loopback address each instead.
std::expected<void, std::string> settle_agent(Keyspace& keyspace, const Pooling& flags) {
  Consul consul = *keyspace.consul;
  const auto is_local = [](const net::Address& each) { return is_loopback(each.host); };
  if (!consul.advertise.empty() || !std::ranges::all_of(consul.listen_dns, is_local))
    return std::unexpected("each node has its own host, so give consul.dns_port, and no consul.advertise");
  net::Address local = keyspace.listen.front();
  if (!is_local(local)) local.host = "127.0.0.1";
  if (std::exchange(keyspace.hidden, false)) {
    keyspace.listen = {local};
    keyspace.client_urls = {net::to_url(local)};
  } else if (!is_local(keyspace.listen.front()) && !is_wildcard(keyspace.listen.front().host)) {
    keyspace.listen.push_back(local);
  }
  for (net::Address& address : consul.listen_dns) address.host = local.host;
  auto meta = node_meta_of(flags);
  if (!meta) return std::unexpected(meta.error());
  meta->merge(consul.node_meta);
  consul.node_meta = *std::move(meta);
  for (const std::string& given : flags.services) {
    const auto [name, path] = split_services_flag(given);
    if (name.empty() || name == keyspace.name) consul.services.push_back(path);
  }
  keyspace.consul = std::make_shared<const Consul>(std::move(consul));
  return {};
}

// Consul writes KEY:VALUE.
std::expected<std::map<std::string, std::string>, std::string> node_meta_of(const Pooling& flags) {
  std::map<std::string, std::string> meta;
  for (const std::string& pair : flags.node_meta) {
    const std::size_t cut = pair.find_first_of(":=");
    if (cut == std::string::npos)
      return std::unexpected("--node-meta must be KEY=VALUE, and is \"" + one_line(pair) + "\"");
    meta[pair.substr(0, cut)] = pair.substr(cut + 1);
  }
  return meta;
}

std::pair<std::string, std::string> split_services_flag(const std::string& given) {
  const std::size_t cut = given.find('=');
  if (cut == std::string::npos || !cluster::is_plain_name(given.substr(0, cut))) return {"", given};
  return {given.substr(0, cut), given.substr(cut + 1)};
}

}  // namespace quorate::server
