#include "cli/recover/offline_backup.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/file.h"
#include "cli/data/whole_cluster.h"
#include "command/text/text.h"
#include "config/changed_settings.h"
#include "recovery/or_throw.h"
#include "recovery/survivors.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/policy_calls.h"

namespace quorate::cli {
namespace {

class OfflineBackup {
 public:
  OfflineBackup(const OfflineBackupOptions& options, const std::string& path) {
    std::vector<recovery::Location> locations;
    if (!options.config.empty()) {
      config_ = recovery::or_throw(
          server::read_config(options.config, server::protocol_names(), server::data_model_names()));
      locations.push_back({config_->data, config_->log_directory});
    }
    for (const std::string& directory : options.directories)
      locations.push_back({directory, locations.empty() ? options.log_directory : ""});
    std::vector<recovery::NodeDirectory> directories;
    for (const recovery::Location& location : locations) {
      locks_.emplace_back(location.data);
      directories.push_back(recovery::NodeDirectory::read(location, options.log_is_lost));
      if (const std::string& damage = directories.back().damage; !damage.empty())
        print_warning("only the flushed states of " + location.data + " are used. Reason: " + damage);
    }
    // The disk that takes the backup has room for the copies too. "DIR/" means the same as "DIR".
    std::filesystem::path beside = (std::filesystem::absolute(path) / "").lexically_normal().parent_path();
    do {
      beside = beside.parent_path();
    } while (!std::filesystem::exists(beside));
    scratch_.emplace(beside / ".quorate-scratch-");
    survivors_.emplace(std::move(directories), *scratch_);
  }

  [[nodiscard]] const recovery::Survivors& survivors() const { return *survivors_; }

  [[nodiscard]] std::string choose(const std::string& asked) const {
    const std::vector<std::string> names = survivors_->keyspaces();
    if (asked.empty() && names.size() == 1) return names.front();
    if (std::ranges::count(names, asked) != 0) return asked;
    throw Failure{kBadArguments,
                  fmt::format("{}. The data has: {}",
                              asked.empty() ? "name a keyspace with --keyspace, or save all with --all"
                                            : "there is no keyspace " + quote(asked),
                              fmt::join(names, ", "))};
  }

  recovery::Salvaged save(const std::string& name, const std::string& path, bool as_json) {
    const server::Keyspace* configured = nullptr;
    for (std::size_t i = 0; config_ && i < config_->keyspaces.size(); ++i) {
      if (config_->keyspaces[i].name == name) configured = &config_->keyspaces[i];
    }
    recovery::Salvaged keyspace = survivors_->salvage(name, configured);
    for (const std::string& damage : keyspace.damage) print_warning(damage);
    if (keyspace.state.empty()) {
      throw std::runtime_error("no directory has a usable replica of the keyspace '" + name +
                               "'. Add the directory of another node with --data-dir");
    }
    const recovery::OpenState state = scratch_->open(keyspace.state);
    const backup::Label label{.keyspace = name,
                              .model = keyspace.model,
                              .protocol = keyspace.protocol,
                              .cluster = survivors_->directories().front().identity.cluster,
                              .position = keyspace.findings.position,
                              .may_be_behind = true};
    const std::uint64_t size = recovery::or_throw(backup::save_state(path, label, state.engine->snapshot()));
    if (as_json) {
      print(
          fmt::format("{{\"path\":{},\"size\":{},\"keyspace\":{},\"position\":{},\"may_be_behind\":true}}\n",
                      json_string(path), size, json_string(name), label.position));
    } else {
      print(fmt::format("Snapshot saved at {}. It holds {}.\n", path, keyspace.findings.kept));
    }
    for (const std::string& loss : keyspace.findings.losses)
      print_warning("keyspace '" + name + "': " + loss);
    return keyspace;
  }

 private:
  std::optional<server::Config> config_;
  std::deque<recovery::DirectoryLock> locks_;
  std::optional<recovery::Scratch> scratch_;
  std::optional<recovery::Survivors> survivors_;
};

void list_keyspace(quoratepb::PoolKeyspace& listed, const recovery::Salvaged& keyspace) {
  listed.set_name(keyspace.name);
  listed.set_model(keyspace.model);
  listed.set_protocol(keyspace.protocol);
  listed.set_from_file(keyspace.row == nullptr || keyspace.row->from_file);
  if (keyspace.row == nullptr) return;
  const cluster::Spec& spec = keyspace.row->spec;
  listed.set_port(spec.port);
  listed.set_wanted_replicas(spec.replicas);
  listed.set_pinned(keyspace.row->pinned);
  listed.set_settings(recovery::or_throw(server::text_with(spec.settings, spec.changes)));
  listed.mutable_changes()->insert(spec.changes.begin(), spec.changes.end());
}

int save_all(OfflineBackup& source, const std::string& directory, bool as_json) {
  make_backup_directory(directory);
  quoratepb::PoolSurveyResponse list;
  if (const cluster::Atlas& atlas = source.survivors().atlas(); atlas.version() != 0) {
    list.set_founded(true);
    *list.mutable_policy() = server::report_on_policy(atlas, server::Config());
  }
  std::vector<std::string> failed;
  for (const std::string& name : source.survivors().keyspaces()) {
    try {
      quoratepb::PoolKeyspace listed;
      list_keyspace(listed, source.save(name, directory + "/" + name + ".db", as_json));
      *list.add_keyspaces() = std::move(listed);
    } catch (const std::runtime_error& error) {
      print_error(fmt::format("keyspace {} is not saved: {}", quote(name), error.what()));
      failed.push_back(name);
    }
  }
  return finish_backup_directory(directory, list, failed);
}

}  // namespace

void add_offline_backup_options(CLI::App& app, OfflineBackupOptions& options) {
  const char* group = "From stopped nodes";
  app.add_option("--data-dir", options.directories, "read this data directory, and ask no server; repeatable")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->type_name("DIR")
      ->group(group);
  auto* config = app.add_option("--config", options.config, "read the data directory of this configuration")
                     ->type_name("FILE")
                     ->group(group);
  app.add_option("--wal-dir", options.log_directory, "the log of the first --data-dir, if it is kept apart")
      ->excludes(config)
      ->type_name("DIR")
      ->group(group);
  app.add_flag("--log-is-lost", options.log_is_lost, "take the flushed states of a directory that has no log")
      ->group(group);
  app.add_option("--keyspace", options.keyspace, "which keyspace, if the directory has several")
      ->type_name("NAME")
      ->group(group);
}

int save_from_directories(const Command& command, const std::string& path, bool all,
                          const OfflineBackupOptions& options) {
  if (options.directories.empty() && options.config.empty())
    throw Failure{kBadArguments, "--keyspace, --wal-dir and --log-is-lost need --data-dir or --config"};
  if (all && !options.keyspace.empty())
    throw Failure{kBadArguments, "--all and --keyspace do not go together"};
  try {
    OfflineBackup source(options, path);
    print_warning("no quorum confirms what a stopped node has, so this backup may be behind");
    const bool as_json = command.format() == Format::json;
    if (all) return save_all(source, path, as_json);
    source.save(source.choose(options.keyspace), path, as_json);
    return kOk;
  } catch (const std::runtime_error& error) {
    throw Failure{kError, error.what()};
  }
}

}  // namespace quorate::cli
