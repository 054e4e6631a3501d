#include "server/new_cluster.h"

#include <filesystem>
#include <random>
#include <stdexcept>

#include <spdlog/spdlog.h>

#include "cluster/shard_groups.h"
#include "etcd/takeover/accepted.h"
#include "process/memory_budget.h"
#include "registry/registry.h"
#include "replica/replica.h"
#include "replica/state_inspection.h"
#include "runtime/holdings.h"
#include "runtime/keyspace.h"
#include "runtime/restore.h"
#include "server/models.h"
#include "server/pool/refounding.h"
#include "server/pool/setup.h"
#include "storage/growing_home.h"
#include "storage/posix_disk.h"
#include "storage/wal.h"

namespace quorate::server::takeover {
namespace {

namespace fs = std::filesystem;

// The new data is built in one directory, whose name tells how far the exchange has come.
constexpr const char* being_built = "new-cluster.building";  // the old data still counts
constexpr const char* built = "new-cluster.built";           // the old data is moving out
constexpr const char* moving_in = "new-cluster.moving";      // the new data is moving in
constexpr const char* in_place = "new-cluster.done";         // the flag has acted
constexpr const char* moving_out = "old-cluster";

template <class T, class Error>
T or_throw(std::expected<T, Error> result) {
  if (!result) {
    if constexpr (std::is_same_v<Error, std::string>) {
      throw std::runtime_error(result.error());
    } else {
      throw std::runtime_error(result.error().what);
    }
  }
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

void rename_durably(const fs::path& from, const fs::path& to) {
  fs::rename(from, to);
  or_throw(storage::sync_directory_at(to.parent_path().string()));
  or_throw(storage::sync_directory_at(from.parent_path().string()));
}

// The directories may be mount points, and may hold other files. So the node's files move one by one.
void move_node_files(const fs::path& from, const fs::path& to) {
  if (!fs::exists(from)) return;
  fs::create_directories(to);
  for (const auto& path : std::vector<fs::path>(fs::directory_iterator(from), {})) {
    const std::string name = path.filename().string();
    const bool of_log = name.starts_with("wal-") || name.starts_with("spare-") || name.starts_with("newest-");
    if (name == "identity" || name == "log" || name == "state" || (of_log && fs::is_regular_file(path)))
      rename_durably(path, to / name);
  }
}

// Goes on from wherever a crash has left the exchange.
void exchange_data(const fs::path& data, const fs::path& log) {
  if (fs::exists(data / built)) {
    if (!log.empty()) move_node_files(log, log / moving_out);
    move_node_files(data, data / moving_out);
    rename_durably(data / built, data / moving_in);
  }
  if (!log.empty()) {
    move_node_files(log / being_built, log);
    fs::remove_all(log / being_built);
  }
  move_node_files(data / moving_in, data);
  rename_durably(data / moving_in, data / in_place);
}

std::uint64_t copy_rows(const storage::Reader& from, storage::Engine& to) {
  std::uint64_t rows = 0;
  for (std::size_t number = 0; number < storage::table_count; ++number) {
    const auto table = static_cast<storage::Table>(number);
    const auto cursor = from.cursor(table);
    for (cursor->seek({}); cursor->valid(); cursor->next(), ++rows)
      to.put(table, cursor->key(), Bytes::copy(cursor->value()));
  }
  return rows;
}

// The end of the log may not be committed, but the lost members may have acknowledged it. So all of it
// counts. The old state is not flushed, and stays as it was.
runtime::Restored replay_into(storage::Engine& engine, const std::string& path, const Recovered& recovered,
                              const replica::Generation& generation, std::unique_ptr<models::Model> model) {
  storage::GrowingHome home(path);
  replica::State state(home, or_throw(replica::Replica::recover_state(home, recovered)), std::move(model));
  or_throw(state.take(recovered.log));
  if (const Witness* witness = or_throw(registry::find(generation.protocol))->witness) {
    const Index logged = recovered.log.empty() ? Index() : recovered.log.back().index;
    auto accepted = accepted_after(std::max(logged, state.applied().index), recovered.records, *witness);
    if (accepted.missing != 0) {
      spdlog::warn(
          "--force-new-cluster: {}: this member missed {} entries; later writes are applied without them",
          path, accepted.missing);
    }
    or_throw(state.take(std::move(accepted.entries)));
  }
  // Entries behind a change of protocol are void, unless the log already belongs to the new protocol.
  while (!state.idle() && state.generation().number <= generation.number) {
    models::Pace unlimited;
    (void)state.apply(unlimited, NodeId(), 0);
  }
  replica::StateInspection inspection(state.model().inspection());
  if (const auto flaw = storage::inspect(state.engine(), inspection))
    throw std::runtime_error(path + " is damaged: " + *flaw);
  return {std::max(state.applied().index, Index(1)), copy_rows(state.engine(), engine)};
}

runtime::Identity sole_member(const Config& config, runtime::Identity identity) {
  identity.initial = {
      {identity.node, {.name = config.name, .peer_urls = config.peer_urls, .client_urls = {}}}};
  identity.observers.clear();
  identity.removed = false;
  identity.cluster = cluster_id(std::to_string(std::random_device()()), identity.initial);
  return identity;
}

runtime::RestoreConfig plan_keyspace(const Config& config, const Keyspace& keyspace, const Recovered& log,
                                     const std::string& state) {
  runtime::RestoreConfig how;
  how.id_by_state = true;
  how.directory = config.data + "/" + being_built;
  if (!config.log_directory.empty()) how.log_directory = config.log_directory + "/" + being_built;
  how.segment_bytes = config.segment_bytes;
  how.keyspace = keyspace.name;
  how.runs = *or_throw(registry::find(keyspace.protocol));
  how.model = [make = or_throw(find_data_model(keyspace.model))->make] {
    return make(MemoryBudget().answers);
  };
  const auto generation =
      or_throw(replica::recorded_generation(log.records, registry::served(), keyspace.protocol));
  for (const auto& name : {keyspace.protocol, generation.protocol}) {
    if (or_throw(registry::find(name))->faults != FaultModel::crash)
      throw std::runtime_error("one member can not go on under " + name + "; restore a snapshot instead");
  }
  how.fill = [&log, path = config.data + "/state/" + state, generation, model = how.model](
                 storage::Engine& engine) { return replay_into(engine, path, log, generation, model()); };
  return how;
}

// Of a pool, the keyspaces go on of which this node has a replica that has caught up.
std::vector<runtime::RestoreConfig> plan_keyspaces(const Config& config, const runtime::Identity& identity,
                                                   std::map<KeyspaceId, Recovered>& logs) {
  const cluster::Atlas atlas =
      or_throw(cluster::read_copy(logs[runtime::keyspace_id(cluster::Pool::group)].records));
  std::vector<runtime::RestoreConfig> all;
  const auto add = [&](const Keyspace& keyspace, const cluster::KeyspaceRow* row) {
    const bool own = row == nullptr || row->seats.empty();
    const cluster::Seat* seat = own ? nullptr : atlas.seat_at(*row, identity.node);
    const bool seated = seat != nullptr && atlas.is_seat(seat->id);
    if (!own && (seat == nullptr || (seated && seat->stage == cluster::Stage::joining))) return false;
    all.push_back(plan_keyspace(
        config, keyspace, logs[seated ? KeyspaceId(seat->id.value) : runtime::keyspace_id(keyspace.name)],
        seated ? runtime::state_of_seat(seat->id) : keyspace.name));
    all.back().identity = identity;
    return true;
  };
  for (const auto& keyspace : config.keyspaces) {
    if (!add(keyspace, atlas.keyspace_named(keyspace.name)))
      throw std::runtime_error("the pool has moved the keyspace '" + keyspace.name +
                               "' off this node; use one that has it");
  }
  std::vector<cluster::Spec> pooled;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    if (serial == cluster::directory_serial || row.from_file) continue;
    if (cluster::ShardGroup::of(row.spec))
      throw std::runtime_error("one node can not go on with a sharded keyspace: restore a snapshot");
    cluster::Spec spec = row.spec;
    spec.protocol = row.runs;
    if (add(or_throw(keyspace_of(spec, config)), &row)) {
      pooled.push_back(std::move(spec));
    } else {
      spdlog::warn(
          "--force-new-cluster: this node has no replica of the keyspace '{}', so the new cluster lacks it",
          spec.name);
    }
  }
  refound_pool(config, pooled, all);
  return all;
}

void build_new_data(const Config& config, const runtime::Identity& old) {
  const fs::path data = config.data;
  const fs::path log = config.log_directory.empty() ? data / "log" : fs::path(config.log_directory);
  // An ensemble removes servers when it shrinks, and their data may be all that is left of it later.
  if (old.removed && !config.zoo_cfg)
    throw std::runtime_error("the cluster has removed this member, so its data is out of date");
  if (old.removed)
    spdlog::warn("--force-new-cluster: the ensemble had removed this server; all writes since then are lost");
  if (!or_throw(runtime::holds_log(log.string()))) throw std::runtime_error(log.string() + " holds no log");
  for (const auto& name : or_throw(runtime::states_held((data / "state").string()))) {
    if (!runtime::seat_of_state(name) &&
        std::ranges::find(config.keyspaces, name, &Keyspace::name) == config.keyspaces.end())
      throw std::runtime_error("the data holds the keyspace '" + name + "', which is not configured");
  }
  for (const auto& directory : {data, log}) {
    if (fs::exists(directory / moving_out))
      throw std::runtime_error((directory / moving_out).string() +
                               " is left from the last time; move it away");
    fs::remove_all(directory / being_built);
  }
  const auto disk = or_throw(storage::open_directory(log.string()));
  auto opened = or_throw(storage::Wal::open(*disk, {config.segment_bytes, old.cluster, old.node}));
  or_throw(runtime::restore_keyspaces(plan_keyspaces(config, sole_member(config, old), opened.keyspaces)));
  rename_durably(data / being_built, data / built);
}

std::vector<const char*> next_steps(const Config& config) {
  if (std::ranges::any_of(config.keyspaces, [](const Keyspace& each) { return each.model != "zookeeper"; })) {
    return {"revisions may be used again: restart clients that watch or cache",
            "remove the flag, then add members with empty data directories"};
  }
  return {"zxids may be used again: restart all clients",
          "remove the flag, empty the directories of the other servers but for myid, and start them",
          "with reconfigEnabled=true, add them by `reconfig`"};
}

void warn_of_new_cluster(const Config& config) {
  const fs::path data = config.data;
  for (const char* line :
       {"this node is now the only member of a new cluster",
        "writes that only the other members had are lost, and writes that were never acknowledged may appear",
        "never start the other members from their data: a majority of them would be a second cluster"})
    spdlog::warn("--force-new-cluster: {}", line);
  for (const char* line : next_steps(config)) spdlog::warn("--force-new-cluster: {}", line);
  spdlog::warn("--force-new-cluster: the old data is kept in {}", (data / moving_out).string());
}

void force_or_resume(const Config& config, bool forced) {
  const fs::path data = config.data;
  const auto has = [&data](const char* name) {
    std::error_code ignored;  // the server tells of a directory that it can not read
    return fs::exists(data / name, ignored);
  };
  if (!forced && !has(built) && !has(moving_in) && !has(in_place)) return;
  const auto locked = or_throw(storage::open_directory(config.data));
  if (has(in_place)) {
    if (!forced) return (void)fs::remove_all(data / in_place);
    return spdlog::warn("--force-new-cluster has acted before, and is ignored until a start without it");
  }
  if (!has(built) && !has(moving_in)) {
    const auto old = or_throw(runtime::load_identity(*locked));
    if (!old || runtime::restore_unfinished(config.data))
      throw std::runtime_error(config.data + " holds no member's data; 'quorate import etcd' takes etcd's");
    build_new_data(config, *old);
  }
  exchange_data(data, config.log_directory);
  warn_of_new_cluster(config);
}

}  // namespace

std::expected<void, std::string> force_new_cluster(const Config& config, bool forced) {
  try {
    force_or_resume(config, forced);
  } catch (const std::runtime_error& error) {
    return std::unexpected(std::string("--force-new-cluster: ") + error.what());
  }
  return {};
}

}  // namespace quorate::server::takeover
