#include "server/restore.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>

#include "backup/file.h"
#include "config/keyspace_text.h"
#include "etcd/api/password.h"
#include "etcd/model/alarms.h"
#include "etcd/model/audit.h"
#include "etcd/model/exchange/store_reader.h"
#include "etcd/model/users.h"
#include "process/memory_budget.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "runtime/holdings.h"
#include "server/foreign_data.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/refounding.h"
#include "server/pool/setup.h"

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

// Why the file can not become the keyspace; empty if it can. A file of a log fits every protocol that has
// one.
std::string misfit(const backup::Kind& kind, const Keyspace& keyspace, const RestoreOptions& options) {
  if (keyspace.model != kind.model->name) {
    return "keyspace '" + keyspace.name + "' has the model " + keyspace.model +
           ", and the snapshot has the model " + kind.model->name;
  }
  if (keyspace.model != "etcd" && (options.incomplete || options.passed_revisions > 0))
    return "--bump-revision and --incomplete are only for the etcd model";
  const Logless* logless = find_logless(keyspace.protocol);
  if (kind.logless == logless) return {};
  const std::string name = (kind.logless != nullptr ? kind.logless : logless)->name;
  return "a snapshot of a keyspace by " + name + " fits the protocol " + name +
         ", and no other snapshot does";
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
  const auto kind = backup::kind_of(backup);
  if (!kind) return std::unexpected(kind.error());
  if (const std::string why = misfit(*kind, keyspace, options); !why.empty()) return std::unexpected(why);
  const Logless* saved_by = kind->logless;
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
  how.model = [make = kind->model->make] { return make(MemoryBudget().answers); };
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
  if (options.progress)
    how.progress = [backup, tell = options.progress](std::uint64_t bytes) { tell(backup, bytes); };
  if (saved_by != nullptr) {  // its log holds only the members, and begins empty
    how.runs->name = saved_by->name;
    how.model = saved_by->members;
    how.fill = [](storage::Engine& /*log's state*/) { return runtime::Restored{Index(1)}; };
    how.fill_companion = [backup, saved_by, progress = how.progress](storage::Engine& state) {
      return saved_by->backup->restore(backup, state, progress);
    };
    how.stands_alone = saved_by->members == nullptr;
  }
  if (kind->has_rows) return how;
  how.fill = [backup, progress = how.progress](
                 storage::Engine& engine) -> std::expected<runtime::Restored, std::string> {
    const auto index = backup::load_etcd_file(backup, engine, progress);
    if (!index) return std::unexpected(index.error());
    return runtime::Restored{*index};
  };
  return how;
}

// Without a row in the new pool, a keyspace of the configuration would want as many replicas as it is
// restored on.
bool grows_back(const SavedKeyspace& saved, const Keyspace& keyspace, const runtime::RestoreConfig& how,
                const Config& config) {
  const bool keeps_members = saved.pinned || config.source == "flags" || config.zoo_cfg ||
                             !config.observers.empty() || !why_unmovable(keyspace).empty();
  return saved.spec.replicas > config.members.size() && !keeps_members && !how.stands_alone;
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

std::expected<bool, std::string> prepare_keyspace(const Config& config, const Keyspace& keyspace,
                                                  const std::string& backup, const RestoreOptions& options,
                                                  const std::string& path) {
  const auto how = plan_restore(config, keyspace, backup, options);
  if (!how) return std::unexpected(how.error());
  if (const auto made = runtime::prepare_state(path, *how); !made) return std::unexpected(made.error());
  return false;
}

std::expected<runtime::Restored, std::string> restore_all(const Config& config,
                                                          const std::vector<SavedKeyspace>& saved,
                                                          const RestoreOptions& options) {
  if (config.join) return std::unexpected(joins_instead);
  std::vector<runtime::RestoreConfig> all;
  all.reserve(saved.size());  // `pooled` points into it
  std::vector<RefoundedKeyspace> pooled;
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
      its.incomplete = false;  // that is said of the directory, and each file is whole
      if (keyspace->model != "etcd") its.passed_revisions = 0;
      auto how = plan_restore(config, *keyspace, each.file, its);
      if (!how) return std::unexpected(it + how.error());
      all.push_back(*std::move(how));
      if (from_file && !grows_back(each, *keyspace, all.back(), config)) {
        if (each.spec.replicas > config.members.size() && options.warn) {
          options.warn(it + "it had " + std::to_string(each.spec.replicas) +
                       " replicas, and this configuration fixes its members. Add the others with `quorate "
                       "member add`");
        }
        continue;
      }
      cluster::Spec spec = each.spec;
      spec.protocol = keyspace->protocol;
      spec.needs_states = keyspace->verifiable;
      pooled.push_back({{.spec = std::move(spec), .from_file = from_file}, &all.back(), from_file});
    }
  }
  if (all.empty()) return std::unexpected("the backup has no keyspace");
  if (config.zoo_cfg && !pooled.empty()) return std::unexpected("the servers of a zoo.cfg can be in no pool");
  // A pool trusts its nodes, so there can be none beside a Byzantine protocol.
  const auto trusts = [](const runtime::RestoreConfig& how) {
    return how.runs->faults != FaultModel::byzantine;
  };
  const bool needs_pool = !std::ranges::all_of(pooled, &RefoundedKeyspace::configured);
  if (needs_pool || (!pooled.empty() && std::ranges::all_of(all, trusts))) {
    const Keyspace& timed = config.keyspaces.front();
    refound_pool({.heartbeat = timed.heartbeat,
                  .election_timeout = timed.election_timeout,
                  .adapts = timed.far.adapts},
                 pooled, all.front());
  }
  return runtime::restore_keyspaces(all);
}

}  // namespace quorate::server
