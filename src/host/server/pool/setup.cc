#include "server/pool/setup.h"

#include <algorithm>

#include "backup/restorer.h"
#include "cluster/policy.h"
#include "cluster/rules.h"
#include "cluster/shard_groups.h"
#include "config/changed_settings.h"
#include "config/keyspace_text.h"
#include "config/section.h"
#include "core/id_text.h"
#include "etcd/service/shard/groups.h"
#include "registry/pool.h"
#include "registry/witnessed.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/joining.h"
#include "server/proof/settings.h"
#include "server/space_watch.h"

namespace quorate::server {
namespace {

// Placement asks for each of thousands of keyspaces, and few have a pin.
std::string leader_pin_of(const cluster::Spec& spec) try {
  return spec.settings.contains("leader") ? toml::parse(spec.settings)["leader"].value_or(std::string()) : "";
} catch (const toml::parse_error&) {  // no node can open that keyspace, and each says so
  return {};
}

}  // namespace

// Clusters that etcd's flags start keep their members, as their tools expect.
cluster::Adopt file_of(const Keyspace& keyspace, const Config& config) {
  const auto secure =
      std::ranges::find_if(keyspace.listen, [](const auto& each) { return each.tls && each.port != 0; });
  const auto any = std::ranges::find_if(keyspace.listen, [](const auto& each) { return each.port != 0; });
  const auto address = secure != keyspace.listen.end() ? secure : any;
  const bool fixed = !why_unmovable(keyspace).empty();
  return {.spec = {.name = keyspace.name,
                   .model = keyspace.model,
                   .protocol = keyspace.protocol,
                   .port = address == keyspace.listen.end() ? 0U : address->port,
                   .settings = text_of(keyspace, config),
                   .needs_states = keyspace.verifiable},
          .pinned = fixed || config.source == "flags",
          .fixed = fixed};
}

std::expected<Keyspace, std::string> keyspace_of(const cluster::Spec& spec, const Config& config) {
  auto created = keyspace_as_created(spec, config);
  if (!created || spec.changes.empty()) return created;
  auto changed = with_changes(*created, spec.changes);
  if (changed || why_unmovable(*created).empty() ||
      std::ranges::count(config.keyspaces, spec.name, &Keyspace::name) != 0)
    return changed;
  // This node only relays the keyspace, or is its agent. It was not told the whole table of the model, so a
  // change of that table may not fit the part that it has.
  SettingChanges shared = spec.changes;
  std::erase_if(shared, [&](const auto& each) { return each.first.starts_with(spec.model + "."); });
  return with_changes(*created, shared);
}

std::expected<Keyspace, std::string> keyspace_as_created(const cluster::Spec& spec, const Config& config) {
  const auto own = std::ranges::find(config.keyspaces, spec.name, &Keyspace::name);
  if (own != config.keyspaces.end()) return *own;
  std::vector<std::string> protocols;
  for (const auto& protocol : registry::all()) protocols.emplace_back(protocol.name);
  for (const Logless& protocol : logless_protocols()) {
    if (protocol.members != nullptr) protocols.emplace_back(protocol.name);
  }
  return keyspace_of(
      {spec.name, spec.model, spec.protocol, static_cast<std::uint16_t>(spec.port), spec.settings}, config,
      protocols, data_model_names());
}

bool needs_home(const Keyspace& keyspace, const Config& config) {
  return runs_pool(keyspace, config) || find_logless(keyspace.protocol) != nullptr;
}

cluster::Machine machine_of(const Config& config, NodeId self, const std::string& key) {
  std::map<std::string, std::string> listens;
  for (const auto& keyspace : config.keyspaces) {
    const auto url =
        std::ranges::find_if(keyspace.client_urls, [](const auto& each) { return each.starts_with("http"); });
    if (url != keyspace.client_urls.end()) listens[keyspace.name] = *url;
  }
  cluster::Machine machine{
      .name = cluster::is_plain_name(config.name, "-_.") ? config.name : to_hex(self),
      .zone = config.pool.zone,
      .host = pool_host(config).advertised,
      .peer_urls = config.peer_urls,
      .key = key,
      .listens = std::move(listens),
      .witness_of = config.site.witness ? registry::witnessed_names() : std::vector<std::string>()};
  cluster::note_policy(machine, terms_of(config).policy);
  if (const Keyspace* guard = guard_in_file(config)) cluster::note_guard(machine, guard->name);
  return machine;
}

std::expected<void, std::string> add_pool(runtime::NodeConfig& node, const Config& config,
                                          const Shares& shares, std::optional<cluster::Delta> seed,
                                          cluster::Pool*& made, SpaceWatch* const& space) {
  const auto key = runtime::own_key(config.data);
  if (!key) return std::unexpected(key.error());
  cluster::Config of_pool{.self = node.identity.node,
                          .machine = machine_of(config, node.identity.node, key->public_bytes()),
                          .configure = [&config, &shares](const cluster::KeyspaceRow& row)
                              -> std::expected<runtime::KeyspaceConfig, std::string> {
                            if (cluster::ShardGroup::of(row.spec))
                              return shard_seat_config(row.spec, config, shares);
                            if (auto taken = backup::take_prepared_state(config.data, row); !taken)
                              return std::unexpected(taken.error());
                            auto keyspace = keyspace_of(row.spec, config);
                            if (!keyspace) return std::unexpected(keyspace.error());
                            auto seat = seat_config(*keyspace, shares);
                            auto verifiable = verifiable_settings(config, *keyspace);
                            if (!verifiable) return std::unexpected(verifiable.error());
                            if (seat) seat->stays_home = needs_home(*keyspace, config);
                            if (seat) seat->replica.verifiable = *std::move(verifiable);
                            return seat;
                          },
                          .files = {},
                          .seed = std::move(seed),
                          .directory = registry::for_directory(),
                          .storage = {},
                          .pulse = registry::for_pulse(),
                          .rebuild_after = config.pool.rebuild_after};
  of_pool.traits = cluster::Traits{config.site.region, {cluster::live_settings_ability}};
  of_pool.leader_pin = &leader_pin_of;
  of_pool.full_nodes = [&space] { return space->full_nodes(); };
  of_pool.storage.shared_cache = shares.cache;
  for (const auto& keyspace : config.keyspaces) {
    if (!stands_alone(keyspace)) of_pool.files.push_back(file_of(keyspace, config));
  }
  node.recall = cluster::Pool::recall(of_pool);
  node.participants.push_back({cluster::Pool::group, [of_pool, &made](runtime::Node& host, KeyspaceId id,
                                                                      const Recovered& recovered) {
                                 auto pool = std::make_unique<cluster::Pool>(host, id, of_pool, recovered);
                                 made = pool.get();
                                 return pool;
                               }});
  return {};
}

}  // namespace quorate::server
