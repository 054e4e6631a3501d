// [keyspace.consul] of a configuration file. The names are Consul's where it has the setting.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/time.h"
#include "net/address.h"

namespace quorate::server {

class Section;
struct Keyspace;
struct ModelSettings;
struct Pooling;

struct Consul {
  std::string datacenter = "dc1";
  std::string advertise;  // the node's address in the catalog; empty: the host where its peers reach it
  std::map<std::string, std::string> node_meta;
  std::vector<std::string> services;  // files and directories with definitions
  std::uint64_t kv_max_value_size = 512U << 10U;
  Duration session_ttl_min = 10s;

  bool acl = false;
  bool default_allow = true;
  std::string initial_management_token;
  std::string default_token;
  std::string dns_token;  // empty: the default one

  std::vector<net::Address> listen_dns;
  std::string domain = "consul";
  Duration node_ttl{};
  std::map<std::string, Duration> service_ttl;
  bool only_passing = false;
  std::uint64_t udp_answer_limit = 3;
  bool enable_truncate = false;

  std::vector<std::string> check_targets;
  std::string check_ca;
  std::string check_certificate;
  std::string check_key;

  std::uint16_t dns_port = 0;  // DNS is also served there, at each host of the keyspace's `listen`
};

[[nodiscard]] ModelSettings consul_settings();

// Of the table of a keyspace whose other settings have been read. Null if it has another model.
[[nodiscard]] std::shared_ptr<const Consul> read_consul(Section& section, const Keyspace& keyspace);
[[nodiscard]] std::vector<net::Address> dns_addresses(const Keyspace& keyspace);

// What the client agents of a file's keyspace need of [keyspace.consul], as TOML. It has no secrets.
[[nodiscard]] std::string consul_for_agents(const Keyspace& keyspace);
// Gives a keyspace that the pool has told of what is this node's own: addresses, files and metadata.
[[nodiscard]] std::expected<void, std::string> settle_agent(Keyspace& keyspace, const Pooling& flags);

// Of `quorate serve --join`.
[[nodiscard]] std::expected<std::map<std::string, std::string>, std::string> node_meta_of(
    const Pooling& flags);
// "[KEYSPACE=]PATH". An empty keyspace is each one.
[[nodiscard]] std::pair<std::string, std::string> split_services_flag(const std::string& given);

}  // namespace quorate::server
