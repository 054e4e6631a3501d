#include "server/restore.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>

#include "consul/model/backup.h"
#include "etcd/api/password.h"
#include "etcd/model/alarms.h"
#include "etcd/model/audit.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/exchange/store_reader.h"
#include "etcd/model/tables.h"
#include "etcd/model/users.h"
#include "ethereum/model/backup.h"
#include "process/memory_budget.h"
#include "redis/model/state.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "replica/state_inspection.h"
#include "runtime/holdings.h"
#include "server/foreign_data.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/refounding.h"
#include "server/pool/setup.h"
#include "storage/backup.h"
#include "storage/crc32c.h"
#include "storage/memory_engine.h"
#include "storage/posix_disk.h"
#include "storage/seal.h"
#include "zookeeper/model/tables.h"

namespace quorate::server {
namespace {

std::expected<const Keyspace*, std::string> choose(const Config& config, const std::string& name) {
  if (name.empty() && config.keyspaces.size() == 1) return &config.keyspaces.front();
  const auto found = std::ranges::find(config.keyspaces, name, &Keyspace::name);
  if (found != config.keyspaces.end()) return &*found;
  std::string known;
  for (const auto& keyspace : config.keyspaces) known += (known.empty() ? "" : ", ") + keyspace.name;
  return std::unexpected((name.empty() ? "say with --keyspace which keyspace gets the backup"
                                       : "there is no keyspace '" + name + "' in " + config.source) +
                         "; there are: " + known);
}

// A snapshot in etcd's format.
struct Store {
  std::unique_ptr<storage::File> file;
  storage::bolt::Reader reader;
};

std::expected<Store, std::string> open_store(const std::string& path, std::unique_ptr<storage::File> file) {
  auto reader = storage::bolt::Reader::open(*file);
  if (!reader) return std::unexpected(path + ": this is no snapshot: " + reader.error());
  return Store{std::move(file), std::move(*reader)};
}

// The first format does not name its model. Every tree of znodes has this row. etcd's model can not have it:
// all of its keys in that table have another length.
std::expected<const DataModel*, std::string> model_of_rows(const std::string& file,
                                                           const Logless** saved_by = nullptr) {
  const std::string mark = models::znode::child_key("/", "zookeeper");
  const char* found = "etcd";
  const auto read =
      storage::read_backup(file, [&](storage::Table table, std::string_view key, std::string_view) {
        if (table == models::znode::table::children && key == mark) found = "zookeeper";
        if (models::consul::is_mark(table, key)) found = "consul";
        if (table == models::redis::table::meta && key == models::redis::state_key) found = "redis";
        for (const Logless& protocol : logless_protocols()) {
          if (protocol.marks_backup == nullptr || !protocol.marks_backup(table, key)) continue;
          found = protocol.model;
          if (saved_by != nullptr) *saved_by = &protocol;
        }
        if (models::ethereum::is_mark(table, key)) found = "ethereum";
      });
  if (!read) return std::unexpected(read.error());
  return find_data_model(found);
}

std::expected<const DataModel*, std::string> if_fitting(const DataModel* model, const Keyspace& keyspace,
                                                        const RestoreOptions& options) {
  if (keyspace.model != model->name) {
    return std::unexpected("keyspace '" + keyspace.name + "' has the model " + keyspace.model +
                           ", and the snapshot has the model " + model->name);
  }
  if (keyspace.model != "etcd" && (options.incomplete || options.passed_revisions > 0))
    return std::unexpected("--bump-revision and --incomplete are only for the etcd model");
  return model;
}

// What the model says of itself stands in small tables: those are given to a model in memory.
std::expected<BackupStatus, std::string> first_format_status(const std::string& file) {
  storage::MemoryHome home;
  auto engine = home.open_live();
  if (!engine) return std::unexpected(engine.error().what);
  std::uint32_t hash = 0;
  std::uint64_t entries = 0;
  const Logless* saved_by = nullptr;
  const auto kind = model_of_rows(file, &saved_by);
  if (!kind) return std::unexpected(kind.error());
  const auto model = (*kind)->make(MemoryBudget().answers);
  static_assert(models::etcd::table::meta == models::znode::table::meta);
  replica::StateInspection inspection(model->inspection());
  const auto read =
      storage::read_backup(file, [&](storage::Table table, std::string_view key, std::string_view value) {
        hash = storage::crc32c(key, hash);
        hash = storage::crc32c(value, hash);
        inspection.row(table, key, value);
        if (saved_by != nullptr ? table == storage::Table{1} : models::consul::is_entry(table)) ++entries;
        if (table == models::etcd::table::meta) (*engine)->put(table, key, Bytes::copy(value));
      });
  if (!read) return std::unexpected(read.error());
  if (saved_by != nullptr) return BackupStatus{.hash = hash, .keys = entries, .bytes = read->bytes};
  BackupStatus status{.hash = hash, .bytes = read->bytes, .flaw = inspection.verdict().value_or("")};
  if (auto* store = dynamic_cast<models::etcd::EtcdModel*>(model.get())) {
    store->open(**engine);
    status.revision = store->revision();
    status.keys = store->statistics().keys;
  } else if ((*kind)->name == std::string_view("consul")) {
    status.revision = static_cast<std::int64_t>(models::consul::index_in(**engine));
    status.keys = entries;
  } else if ((*kind)->name == std::string_view("redis")) {
    const auto state = models::redis::load_state(**engine);
    status.revision = static_cast<std::int64_t>(state.revision);
    status.keys = state.keys();
  } else if ((*kind)->name == std::string_view("ethereum")) {
    const auto extent = models::ethereum::extent_of(**engine);
    status.revision = static_cast<std::int64_t>(extent.last_block);
    status.keys = extent.transactions;
  } else {
    const auto tree = models::znode::load_state(**engine);
    status.revision = tree.zxid;
    status.keys = tree.nodes;
  }
  return status;
}

// Opens it; no File where it is in release 0.1's format.
std::expected<std::unique_ptr<storage::File>, std::string> open_snapshot(const std::string& path) {
  auto file = storage::open_to_read(path);
  if (!file) return std::unexpected(file.error().what);
  if (storage::is_backup(**file)) return nullptr;
  return std::move(*file);
}

// etcd takes any cost. This server bounds the time that a login takes.
void warn_of_passwords(const storage::Engine& engine, const std::function<void(const std::string&)>& warn) {
  models::etcd::Users users;
  users.load(engine);
  for (const auto& name : users.user_names()) {
    const std::string& hash = users.user(name)->password();  // "$2a$10$..."
    int cost = 0;
    if (hash.size() > 6) std::from_chars(hash.data() + 4, hash.data() + 6, cost);
    if (cost <= api::etcd::most_password_cost) continue;
    warn("the user '" + one_line(name) + "' can not log in with a password: its hash has the bcrypt cost " +
         std::to_string(cost) + ", and the most here is " + std::to_string(api::etcd::most_password_cost) +
         ". Let a user with the role root set it again (quorate user passwd). If none can log in, set it in "
         "etcd "
         "under a lower --bcrypt-cost, and take the data from there again");
  }
}

}  // namespace

std::vector<std::string> warnings_of_store(const storage::Engine& engine) {
  std::vector<std::string> warnings;
  models::etcd::Alarms alarms;
  alarms.load(engine);
  for (const auto type : {etcdserverpb::NOSPACE, etcdserverpb::CORRUPT}) {
    if (!alarms.raised(type)) continue;
    warnings.push_back(
        "the data carries the alarm " + etcdserverpb::AlarmType_Name(type) +
        ", so the new cluster will refuse puts. Once it runs, clear the alarm: `quorate alarm disarm`");
  }
  warn_of_passwords(engine, [&warnings](const std::string& words) { warnings.push_back(words); });
  return warnings;
}

namespace {

std::string consent_file(const Config& config, const Keyspace& keyspace) {
  return config.data + "/empty-" + keyspace.name;
}

}  // namespace

void forget_consents(const Config& config) {
  std::error_code ignored;
  for (const auto& keyspace : config.keyspaces)
    std::filesystem::remove(consent_file(config, keyspace), ignored);
}

std::string unrestored(const Config& config) {
  const auto held = runtime::states_held(config.data + "/state");
  if (!held) return held.error();
  // The node itself tells of data under a name that is not configured.
  for (const auto& name : *held) {
    if (!runtime::seat_of_state(name) && !name.ends_with(node::companion_suffix) &&
        std::ranges::count(config.keyspaces, name, &Keyspace::name) == 0)
      return {};
  }
  std::string words;
  for (const auto& keyspace : config.keyspaces) {
    const std::string consent = consent_file(config, keyspace);
    std::error_code ignored;
    if (std::ranges::count(*held, keyspace.name) != 0 || std::filesystem::exists(consent, ignored)) continue;
    words += (words.empty() ? "" : "; ") + ("the keyspace '" + keyspace.name) +
             "' is not restored. Before the node starts, restore or import it with --keyspace " +
             keyspace.name + ", or let it begin empty: `touch " + for_shell(consent) + "`";
  }
  return words;
}

std::expected<BackupStatus, std::string> backup_status(const std::string& path, bool checked) {
  auto file = open_snapshot(path);
  if (!file) return std::unexpected(file.error());
  if (!*file) return first_format_status(path);
  auto store = open_store(path, std::move(*file));
  if (!store) return std::unexpected(store.error());
  const auto seal = checked ? storage::check_seal(*store->file) : storage::Seal::missing;
  if (!seal) return std::unexpected(seal.error().what);
  if (*seal == storage::Seal::broken)
    return std::unexpected(path + ": it is damaged or cut off: its SHA-256 does not match");
  const auto status = models::etcd::exchange::store_status(store->reader);
  if (!status) return std::unexpected(path + ": " + status.error());
  return BackupStatus{.hash = status->hash,
                      .revision = status->revision,
                      .keys = status->pairs,
                      .bytes = status->bytes,
                      .version = status->version,
                      .sealed = *seal == storage::Seal::sound};
}

runtime::Identity first_identity(const Config& config) {
  runtime::Identity identity;
  identity.node = config.id;
  identity.cluster = cluster_id(config.cluster, config.members);
  identity.token = config.cluster;
  identity.initial = config.members;
  identity.observers = config.observers;
  return identity;
}

namespace {

constexpr const char* joins_instead =
    "a node that joins gets the state from its cluster; restore the first members";

// The file is opened again when its turn comes: there may be thousands.
std::expected<runtime::RestoreConfig, std::string> plan_restore(const Config& config,
                                                                const Keyspace& keyspace,
                                                                const std::string& backup,
                                                                const RestoreOptions& options) {
  auto file = open_snapshot(backup);
  if (!file) return std::unexpected(file.error());
  const Logless* saved_by = nullptr;
  auto model = *file ? find_data_model("etcd") : model_of_rows(backup, &saved_by);
  if (model) model = if_fitting(*model, keyspace, options);
  if (!model) return std::unexpected(model.error());
  const Logless* logless = find_logless(keyspace.protocol);
  if (saved_by != (logless != nullptr && logless->restore != nullptr ? logless : nullptr)) {
    const std::string name = (saved_by != nullptr ? saved_by : logless)->name;
    return std::unexpected("a snapshot of a keyspace by " + name + " fits the protocol " + name +
                           ", and no other snapshot does");
  }
  const auto protocol = saved_by != nullptr ? &registry::for_directory() : registry::find(keyspace.protocol);
  if (!protocol) return std::unexpected(protocol.error());
  runtime::RestoreConfig how;
  how.id_by_state = true;
  how.backup = backup;
  how.directory = config.data;
  how.log_directory = config.log_directory;
  how.identity = first_identity(config);
  how.keyspace = keyspace.name;
  how.runs = **protocol;
  how.model = [make = (*model)->make] { return make(MemoryBudget().answers); };
  if (options.incomplete) how.salvage = models::etcd::salvage;
  if (keyspace.model == "etcd") {
    how.change = [options](storage::Engine& engine) {
      if (options.passed_revisions > 0)
        models::etcd::exchange::pass_revisions(engine, options.passed_revisions);
      if (!options.warn) return;
      for (const auto& warning : warnings_of_store(engine)) options.warn(warning);
    };
  }
  how.segment_bytes = config.segment_bytes;
  if (saved_by != nullptr) {  // its log holds only the members, and begins empty
    how.runs->name = saved_by->name;
    how.model = saved_by->members;
    how.fill = [](storage::Engine& /*log's state*/) { return runtime::Restored{Index(1)}; };
    how.fill_companion = [backup, saved_by](storage::Engine& state) {
      return saved_by->restore(backup, state);
    };
  }
  if (!*file) return how;
  how.fill = [backup](storage::Engine& engine) -> std::expected<runtime::Restored, std::string> {
    auto again = storage::open_to_read(backup);
    if (!again) return std::unexpected(again.error().what);
    auto store = open_store(backup, std::move(*again));
    if (!store) return std::unexpected(store.error());
    const auto taken = models::etcd::exchange::take_store(store->reader, engine);
    if (!taken) return std::unexpected(backup + ": " + taken.error());
    return runtime::Restored{std::max(taken->applied, Index(1)), taken->pairs};
  };
  return how;
}

}  // namespace

std::expected<runtime::Restored, std::string> restore_node(const Config& config, const std::string& backup,
                                                           const RestoreOptions& options) {
  if (config.join) return std::unexpected(joins_instead);
  const auto chosen = choose(config, options.keyspace);
  if (!chosen) return std::unexpected(chosen.error());
  const auto how = plan_restore(config, **chosen, backup, options);
  if (!how) return std::unexpected(how.error());
  return runtime::restore(*how);
}

std::expected<runtime::Restored, std::string> restore_all(const Config& config,
                                                          const std::vector<SavedKeyspace>& saved,
                                                          const RestoreOptions& options) {
  if (config.join) return std::unexpected(joins_instead);
  std::vector<runtime::RestoreConfig> all;
  std::vector<cluster::Spec> pooled;
  for (const bool from_file : {true, false}) {
    for (const SavedKeyspace& each : saved) {
      if (each.from_file != from_file) continue;
      const std::string it = "keyspace '" + each.spec.name + "': ";
      if ((std::ranges::count(config.keyspaces, each.spec.name, &Keyspace::name) != 0) != from_file) {
        return std::unexpected(
            it + (from_file ? "the backup has it from a configuration, so " + config.source + " must have it"
                            : "it was created at run time, so " + config.source + " must not have it"));
      }
      const auto keyspace = keyspace_of(each.spec, config);
      if (!keyspace) return std::unexpected(it + keyspace.error());
      RestoreOptions its = options;
      if (keyspace->model != "etcd") its.passed_revisions = 0;
      auto how = plan_restore(config, *keyspace, each.file, its);
      if (!how) return std::unexpected(it + how.error());
      all.push_back(*std::move(how));
      if (!from_file) pooled.push_back(each.spec);
    }
  }
  if (all.empty()) return std::unexpected("the backup has no keyspace");
  if (config.zoo_cfg && !pooled.empty()) return std::unexpected("the servers of a zoo.cfg can be in no pool");
  refound_pool(config, pooled, all);
  return runtime::restore_keyspaces(all);
}

}  // namespace quorate::server
