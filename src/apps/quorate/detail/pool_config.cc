#include "quorate/detail/pool_config.h"

#include <cstdlib>

#include "cluster/founding.h"
#include "cluster/names.h"
#include "joining/applicant.h"
#include "joining/enforcer.h"
#include "joining/marks.h"
#include "quorate/detail/config.h"
#include "quorate/detail/guest.h"
#include "registry/pool.h"
#include "registry/witnessed.h"

namespace quorate::embedding {
namespace {

constexpr std::string_view restored_word = " restored";
constexpr std::string_view adaptive_word = " adaptive";

std::expected<void, std::string> check_pool(const PoolOptions& options, const StateMachines& machines) {
  const auto is_name = [](const std::string& name) { return cluster::is_plain_name(name, "-_."); };
  if (!is_name(options.name) || !(options.zone.empty() || is_name(options.zone)))
    return std::unexpected("name and zone have 1 to 64 letters, digits, '-', '_' and '.'");
  const bool founds = !options.founders.empty();
  if (founds == !options.seeds.empty() || founds == !options.address.empty())
    return std::unexpected("a node needs either founders, or seeds and its own address");
  if (founds && !options.founders.contains(options.name))
    return std::unexpected("founders has no address for this node's name, " + options.name);
  if (options.cores == 0) return std::unexpected("cores must be at least 1");
  for (const auto& [name, make] : machines) {
    if (!make || !is_name(name))
      return std::unexpected("the state machine '" + name + "' has a bad name, or no function");
  }
  return {};
}

// A founder's id is its place among the founders. A later node gets its own when it joins.
NodeOptions as_a_node(const PoolOptions& options) {
  NodeOptions node{.id = 1,
                   .directory = options.directory,
                   .join = options.founders.empty(),
                   .listen = options.listen,
                   .cluster = options.cluster,
                   .election_timeout = options.election_timeout,
                   .request_timeout = options.request_timeout,
                   .certificate_file = options.certificate_file,
                   .key_file = options.key_file,
                   .ca_file = options.ca_file,
                   .region = options.region,
                   .priority = options.priority,
                   .witness = options.witness};
  if (node.join) node.members[1] = options.address;
  for (const auto& [name, address] : options.founders) {
    const std::uint64_t id = node.members.size() + 1;
    node.members[id] = address;
    if (name == options.name) node.id = id;
  }
  return node;
}

std::expected<joining::Joined, std::string> get_in(const PoolOptions& options, const PoolConfig& config) {
  const auto& kept = config.directory.identity();
  auto seed = kept ? joining::kept_seed(options.directory) : std::nullopt;
  if (seed) return joining::Joined{*kept, *std::move(seed)};
  if (!options.founders.empty()) {
    runtime::Identity identity = config.node.identity;
    replicated_log::Settings timing;
    timing.election_timeout = options.election_timeout;
    timing.heartbeat = options.election_timeout / 5;
    cluster::Delta charter =
        cluster::charter_of(identity.cluster, runtime::first_membership(identity), timing);
    charter.head.adapts = options.adaptive;
    identity.initial.clear();  // else the founders would be dialled for ever
    return joining::Joined{std::move(identity), std::move(charter)};
  }
  if (kept) return std::unexpected(options.directory + " belongs to a founder: open it with founders");
  return joining::join({.directory = options.directory,
                        .seeds = options.seeds,
                        .token = options.token,
                        .dial_tls = config.node.links.dial_tls,
                        .describe = [&](NodeId, const std::string&, bool) { return config.pool.machine; },
                        .seeds_name = "seeds",
                        .token_name = "a token",
                        .patience = options.join_timeout});
}

auto configuring(const PoolOptions& options, StateMachines machines, const storage::RocksConfig& storage) {
  replica::Far far = far_of(as_a_node(options));
  far.name = options.name;
  return [far, request_timeout = options.request_timeout, machines = std::move(machines),
          storage](const cluster::KeyspaceRow& row) -> std::expected<node::KeyspaceConfig, std::string> {
    const auto machine = machines.find(row.spec.model);
    if (machine == machines.end())
      return std::unexpected("this node has no state machine '" + row.spec.model + "'");
    const auto protocol = registry::find(row.spec.protocol);
    if (!protocol) return std::unexpected(protocol.error());
    if (far.witness && !registry::bears_witnesses(**protocol))
      return std::unexpected("a witness can not run " + row.spec.protocol);
    node::KeyspaceConfig keyspace;
    keyspace.runs = **protocol;
    keyspace.may_run = far.witness ? registry::witnessed() : registry::served();
    keyspace.model = [make = machine->second, restored = row.spec.settings.ends_with(restored_word)] {
      return std::make_unique<Guest>(make(), restored);
    };
    keyspace.settings.election_timeout =
        std::chrono::milliseconds(std::strtoll(row.spec.settings.c_str(), nullptr, 10));
    keyspace.settings.heartbeat = keyspace.settings.election_timeout / 5;
    keyspace.replica.request_timeout = request_timeout;
    keyspace.replica.far = far;
    keyspace.replica.far.adapts = row.spec.settings.contains(adaptive_word);
    keyspace.storage = storage;
    keyspace.sleeps = true;
    return keyspace;
  };
}

}  // namespace

std::string settings_of(const cluster::Head& pool, bool restored) {
  return std::to_string(pool.election_timeout / 1ms)
      .append(pool.adapts ? adaptive_word : "")
      .append(restored ? restored_word : "");
}

std::expected<PoolConfig, std::string> config_of(const PoolOptions& options, StateMachines machines) {
  if (auto checked = check_pool(options, machines); !checked) return std::unexpected(checked.error());
  auto node = without_keyspaces(as_a_node(options));
  if (!node) return std::unexpected(node.error());
  auto directory = runtime::DataDirectory::open(options.directory);
  if (!directory) return std::unexpected(directory.error());
  if (joining::has_lost_its_log(options.directory, options.directory + "/log"))
    return std::unexpected("the log in " + options.directory +
                           " is gone: empty the directory, and join by seeds");
  const auto key = runtime::own_key(options.directory);
  if (!key) return std::unexpected(key.error());

  PoolConfig config{*std::move(directory), *std::move(node), {}};
  config.node.cores = options.cores;
  cluster::Config& pool = config.pool;
  pool.machine = {.name = options.name,
                  .zone = options.zone,
                  .peer_urls = config.node.peer_urls,
                  .key = key->public_bytes()};
  if (options.witness) pool.machine.witness_of = registry::witnessed_names();
  cluster::note_policy(pool.machine, joining::policy_of({}, !options.ca_file.empty()));
  auto joined = get_in(options, config);
  if (!joined) return std::unexpected(joined.error());
  config.node.identity = std::move(joined->identity);
  config.node.addresses.clear();  // the atlas has them, and knows when a founder is gone
  pool.self = config.node.identity.node;
  pool.storage.shared_cache = storage::make_shared_cache(pool.storage.cache_bytes);
  pool.storage.open_files = 64;
  pool.configure = configuring(options, std::move(machines), pool.storage);
  pool.seed = std::move(joined->seed);
  pool.directory = registry::for_directory();
  pool.pulse = registry::for_pulse();
  pool.rebuild_after = options.rebuild_after;
  return config;
}

}  // namespace quorate::embedding
