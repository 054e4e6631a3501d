#include "runtime/restore.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "core/beginning.h"
#include "node/stateful.h"
#include "replica/state.h"
#include "replica/state_inspection.h"
#include "runtime/holdings.h"
#include "runtime/keyspace.h"
#include "storage/backup.h"
#include "storage/crc32c.h"
#include "storage/growing_home.h"
#include "storage/posix_disk.h"
#include "storage/transaction.h"
#include "storage/wal.h"
#include "storage/wal_format.h"

namespace quorate::runtime {
namespace {

namespace fs = std::filesystem;

// Everything is made in here first. While it is there, the directory belongs to no node.
constexpr const char* unfinished = "restoring";
constexpr std::size_t batch_bytes = 1U << 20U;

using Step = std::expected<void, std::string>;

Step failed(const std::string& what, const std::error_code& error) {
  return std::unexpected(what + ": " + error.message());
}

std::string state_of(const RestoreConfig& config) {
  return config.seat ? node::state_of_seat(config.seat) : config.keyspace;
}

// Rows go to the engine in batches. The replica's own rows stay behind, but for how far it had come.
class Filling {
 public:
  explicit Filling(storage::Engine& engine) : engine_(engine) {}

  void row(storage::Table table, std::string_view key, std::string_view value) {
    ++rows_;
    bytes_ += key.size() + value.size();
    batch_.put(table, std::string(key), std::string(value));
    if (bytes_ >= batch_bytes) flush();
  }
  void flush() {
    engine_.write(batch_);
    batch_.clear();
    bytes_ = 0;
  }
  [[nodiscard]] std::uint64_t rows() const { return rows_; }

 private:
  storage::Engine& engine_;
  storage::Batch batch_;
  std::size_t bytes_ = 0;
  std::uint64_t rows_ = 0;
};

// The state as the new cluster's members all begin with it.
SnapshotMeta adapt(storage::Engine& engine, const RestoreConfig& config, Index index) {
  const replica::AppliedPoint point{index, Epoch(1),
                                    config.seat ? config.seats : first_membership(config.identity),
                                    1};  // the replica's other rows go
  std::vector<std::string> old;
  const auto cursor = engine.cursor(storage::Table::system);
  for (cursor->seek({}); cursor->valid(); cursor->next()) old.emplace_back(cursor->key());
  storage::Transaction txn(engine);
  for (const auto& key : old) txn.erase(storage::Table::system, key);  // sessions of the old nodes
  const auto model = config.model();
  model->open(engine);
  model->forget_nodes(txn);
  model->settle(txn);
  replica::State::write_applied(txn, point);
  model->committed(point.index);
  return SnapshotMeta{point.index, point.epoch, point.membership, model->digest()};
}

std::expected<Restored, std::string> fill(storage::Engine& engine, const RestoreConfig& config) {
  if (config.fill) return config.fill(engine);
  Filling filling(engine);
  replica::StateInspection inspection(config.model()->inspection());
  std::uint64_t bytes = 0;
  auto read = storage::read_backup(config.backup,
                                   [&](storage::Table table, std::string_view key, std::string_view value) {
                                     inspection.row(table, key, value);
                                     filling.row(table, key, value);
                                     if (config.progress) config.progress(bytes += key.size() + value.size());
                                   });
  if (!read) return std::unexpected(read.error());
  const auto flaw = inspection.verdict();
  if (flaw && !config.salvage) return std::unexpected(config.backup + ": it is not whole: " + *flaw);
  filling.flush();
  if (flaw) config.salvage(engine);
  const Index applied = replica::State::read_applied(engine).index;
  if (applied.none()) return std::unexpected(config.backup + ": it holds no applied state");
  return Restored{applied, read->rows};
}

std::expected<std::pair<SnapshotMeta, Restored>, std::string> make_state(const std::string& path,
                                                                         const RestoreConfig& config) {
  std::unique_ptr<storage::EngineHome> home = std::make_unique<storage::RocksHome>(path, config.storage);
  if (config.seat) home = std::make_unique<storage::GrowingHome>(path, config.storage);
  auto engine = home->create_staging();
  if (!engine) return std::unexpected(engine.error().what);
  const auto filled = fill(**engine, config);
  if (!filled) return std::unexpected(filled.error());
  if (config.change) config.change(**engine);
  const SnapshotMeta meta = adapt(**engine, config, filled->index);
  if (auto flushed = (*engine)->flush(); !flushed) return std::unexpected(flushed.error().what);
  engine->reset();
  if (auto live = home->promote_staging(); !live) return std::unexpected(live.error().what);
  return std::pair(meta, *filled);
}

std::expected<std::uint64_t, std::string> make_companion(const std::string& path,
                                                         const RestoreConfig& config) {
  std::unique_ptr<storage::EngineHome> home = std::make_unique<storage::RocksHome>(path, config.storage);
  if (config.seat) home = std::make_unique<storage::GrowingHome>(path, config.storage);
  const auto engine = home->open_live();
  if (!engine) return std::unexpected(engine.error().what);
  auto rows = config.fill_companion(**engine);
  if (auto flushed = (*engine)->flush(); !flushed) return std::unexpected(flushed.error().what);
  return rows;
}

// What the log holds of a keyspace at first. By name, so that the order of restores does not matter.
struct Beginning {
  SnapshotMeta state;
  std::vector<Write> writes;
  NodeId seat{};
};
using Beginnings = std::map<std::string, Beginning>;

Beginning beginning_of(const RestoreConfig& config, const SnapshotMeta& state) {
  auto writes = (config.runs ? config.runs->begin_with : config.begin_with)(state);
  if (config.runs) {
    const replica::GenerationRecord record{{0, std::string(config.runs->name), {}}, {}};
    writes.emplace_back(PutRecord{replica::generation_key, codec::encode(record)});
  }
  return {state, std::move(writes), config.seat};
}

// The log of a keyspace that stands alone begins empty. It notes what was restored, because the cluster's id
// depends on that also where the keyspaces are restored one by one.
Beginning beginning_alone(const RestoreConfig& config, std::uint64_t rows) {
  const std::string protocol(config.runs->name);
  const SnapshotMeta state{{}, {}, {}, Bytes::adopt(std::to_string(rows))};
  const replica::GenerationRecord generation{{0, protocol, {}}, {}};
  return {state,
          {SnapshotTaken{state}, PutRecord{node::Stateful::protocol_key, Bytes::copy(protocol)},
           PutRecord{replica::generation_key, codec::encode(generation)}}};
}

// The keyspaces that earlier restores gave the same node, if it never started and lacks the new ones. Else
// none.
std::expected<Beginnings, std::string> restored_before(storage::Disk& disk,
                                                       std::span<const RestoreConfig> keyspaces) {
  const RestoreConfig& node = keyspaces.front();
  const auto kept = load_identity(disk).value_or(std::nullopt);
  if (!kept || kept->incarnation != 0 || restore_unfinished(node.directory)) return Beginnings();
  const bool same_cluster = node.id_by_state ? began_differently(kept->cluster, node.identity.cluster)
                                             : kept->cluster == node.identity.cluster;
  if (!same_cluster || kept->node != node.identity.node ||
      first_membership(*kept) != first_membership(node.identity))
    return Beginnings();
  const auto held = states_held(node.directory + "/state");
  if (!held) return std::unexpected(held.error());
  const auto is_held = [&](const RestoreConfig& each) {
    return std::ranges::count(*held, each.keyspace) != 0;
  };
  const std::string path = node.log_directory.empty() ? node.directory + "/log" : node.log_directory;
  if (std::ranges::any_of(*held, [](const auto& state) { return !node::seat_of_state(state).none(); }))
    return Beginnings();  // a pool is restored at once
  if (std::ranges::any_of(keyspaces, is_held) || !holds_log(path).value_or(false)) return Beginnings();
  const auto log_disk = storage::open_directory(path);
  if (!log_disk) return std::unexpected(log_disk.error().what);
  auto log = storage::Wal::open(**log_disk, {node.segment_bytes, kept->cluster, kept->node});
  if (!log) return std::unexpected(log.error().what);
  Beginnings before;
  for (const auto& name : *held) {
    if (name.ends_with(node::companion_suffix)) continue;
    const Recovered& recovered = log->keyspaces[keyspace_id(name)];
    if (!recovered.snapshot || !recovered.log.empty()) return Beginnings();
    Beginning& its = before[name] = {*recovered.snapshot, {SnapshotTaken{*recovered.snapshot}}};
    for (const auto& [key, value] : recovered.records) its.writes.emplace_back(PutRecord{key, value});
  }
  return before;
}

// Other files may be beside them: a node that takes over from etcd has the same --wal-dir.
std::vector<fs::path> log_files(const std::string& directory) {
  namespace wal = storage::wal;
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    if (wal::parse_segment_name(name) || wal::parse_spare_name(name) || wal::parse_newest_name(name) ||
        wal::parse_damaged_name(name))
      files.push_back(it->path());
  }
  return files;
}

// It replaces the log of earlier restores, which names another cluster.
Step make_log(const std::string& path, const RestoreConfig& node, ClusterId cluster, const Beginnings& all) {
  auto disk = storage::open_directory(path);
  if (!disk) return std::unexpected(disk.error().what);
  for (const auto& file : log_files(path)) {
    if (auto gone = (*disk)->remove(file.filename().string()); !gone)
      return std::unexpected(gone.error().what);
  }
  auto log = storage::Wal::open(
      **disk, {.segment_bytes = node.segment_bytes, .cluster = cluster, .node = node.identity.node});
  if (!log) return std::unexpected(log.error().what);
  for (const auto& [name, its] : all)
    log->wal->append(its.seat ? KeyspaceId(its.seat.value) : keyspace_id(name), its.writes);
  for (const auto& [group, writes] : node.groups) log->wal->append(group, writes);
  if (auto synced = log->wal->sync(); !synced) return std::unexpected(synced.error().what);
  return {};
}

// In an unfinished restore: a link to a log directory apart, once the restore has begun to change that.
constexpr const char* log_apart = "log-apart";

// The states come first, because the log names the cluster, whose id depends on them.
std::expected<Restored, std::string> make(const fs::path& part, std::span<const RestoreConfig> keyspaces,
                                          Beginnings all) {
  Restored restored;
  for (const auto& config : keyspaces) {
    if (config.stands_alone) {
      const auto rows = make_companion((part / "state" / state_of(config)).string(), config);
      if (!rows) return std::unexpected(rows.error());
      all[config.keyspace] = beginning_alone(config, *rows);
      restored = {Index(), *rows};
      continue;
    }
    const auto state = make_state((part / "state" / state_of(config)).string(), config);
    if (!state) return std::unexpected(state.error());
    all[config.keyspace] = beginning_of(config, state->first);
    restored = state->second;
    if (!config.fill_companion) continue;
    const auto rows =
        make_companion((part / "state" / state_of(config)).string().append(node::companion_suffix), config);
    if (!rows) return std::unexpected(rows.error());
    restored.rows = *rows;
  }
  std::uint32_t checksum = 0;
  for (const auto& [name, its] : all)
    checksum =
        storage::crc32c(name + " " + to_string(its.state.index) + " " + its.state.digest.str(), checksum);
  const RestoreConfig& node = keyspaces.front();
  restored.cluster = node.id_by_state ? begun_from(node.identity.cluster, checksum) : node.identity.cluster;
  const fs::path log_path = node.log_directory.empty() ? part / "log" : fs::path(node.log_directory);
  if (!node.log_directory.empty()) {
    std::error_code error;
    fs::create_directory_symlink(fs::absolute(log_path, error), part / log_apart, error);
    if (error) return std::unexpected("link " + (part / log_apart).string() + ": " + error.message());
  }
  if (auto log = make_log(log_path.string(), node, restored.cluster, all); !log)
    return std::unexpected(log.error());
  for (const auto& name : {part / "state", part}) {
    if (auto synced = storage::sync_directory_at(name.string()); !synced)
      return std::unexpected(synced.error().what);
  }
  return restored;
}

Step clear_the_way(const fs::path& directory) {
  std::error_code error;
  const bool again = restore_unfinished(directory.string());
  for (const char* name : {"identity", "log", "state"}) {
    if (!fs::exists(directory / name, error)) continue;
    if (!again)
      return std::unexpected("data directory " + directory.string() +
                             ": a node's data is there already; restore to another, or move it away");
    fs::remove_all(directory / name, error);
    if (error) return failed("remove " + (directory / name).string(), error);
  }
  fs::remove_all(directory / unfinished, error);
  if (error) return failed("remove " + (directory / unfinished).string(), error);
  return {};
}

// The identity is written first: what a crash leaves is told by `unfinished`, which goes last.
Step put_in_place(storage::Disk& disk, std::span<const RestoreConfig> keyspaces, const Identity& identity) {
  if (auto saved = save_identity(disk, identity); !saved) return saved;
  const fs::path directory = keyspaces.front().directory;
  std::vector<fs::path> names;
  if (keyspaces.front().log_directory.empty()) names.emplace_back("log");
  for (const auto& each : keyspaces) {
    names.push_back(fs::path("state") / state_of(each));
    if (each.fill_companion && !each.stands_alone)
      names.push_back(fs::path(names.back()) += node::companion_suffix);
  }
  std::error_code error;
  fs::create_directory(directory / "state", error);
  for (const auto& name : names) {
    fs::remove_all(directory / name, error);  // the log of earlier restores
    if (!error) fs::rename(directory / unfinished / name, directory / name, error);
    if (error) return failed("rename " + (directory / unfinished / name).string(), error);
  }
  for (const auto& name : {directory / "state", directory}) {
    if (auto synced = storage::sync_directory_at(name.string()); !synced)
      return std::unexpected(synced.error().what);
  }
  fs::remove_all(directory / unfinished, error);
  if (error) return failed("remove " + (directory / unfinished).string(), error);
  if (auto synced = storage::sync_directory_at(directory.string()); !synced)
    return std::unexpected(synced.error().what);
  return {};
}

}  // namespace

std::expected<Restored, std::string> prepare_state(const std::string& path, const RestoreConfig& config) {
  const auto state = make_state(path, config);
  if (!state) return std::unexpected(state.error());
  if (!config.fill_companion) return state->second;
  const auto rows = make_companion(path + std::string(node::companion_suffix), config);
  if (!rows) return std::unexpected(rows.error());
  return Restored{state->second.index, *rows};
}

bool restore_unfinished(const std::string& directory) {
  std::error_code ignored;
  return fs::exists(fs::path(directory) / unfinished, ignored);
}

std::expected<Restored, std::string> restore(const RestoreConfig& config) {
  return restore_keyspaces({&config, 1});
}

std::expected<Restored, std::string> restore_keyspaces(std::span<const RestoreConfig> keyspaces) {
  const RestoreConfig& config = keyspaces.front();
  auto disk = storage::open_directory(config.directory);  // locks it
  if (!disk) return std::unexpected("data directory " + config.directory + ": " + disk.error().what);
  const fs::path directory = config.directory;
  auto before = restored_before(**disk, keyspaces);
  if (!before) return std::unexpected(before.error());
  const fs::path part = directory / unfinished;
  std::error_code error;
  if (before->empty()) {
    const bool own_log = fs::equivalent(part / log_apart, config.log_directory, error);
    if (auto clear = clear_the_way(directory); !clear) return std::unexpected(clear.error());
    if (!own_log && !log_files(config.log_directory).empty())
      return std::unexpected("the log's directory " + config.log_directory +
                             " holds a node's log; name another, or move it away");
  }
  fs::create_directories(part / "state", error);
  if (error) return std::unexpected("mkdir " + part.string() + ": " + error.message());
  auto made = make(part, keyspaces, *std::move(before));
  if (!made) {
    if (!fs::is_symlink(part / log_apart, error)) fs::remove_all(part, error);  // all is as it was
    return made;
  }
  Identity identity = config.identity;
  identity.cluster = made->cluster;
  if (auto placed = put_in_place(**disk, keyspaces, identity); !placed)
    return std::unexpected(placed.error());
  return made;
}

}  // namespace quorate::runtime
