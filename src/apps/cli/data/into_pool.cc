#include "cli/data/into_pool.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include <CLI/Validators.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include "api/proto/backup.pb.h"
#include "cli/cluster/pool.h"
#include "cli/data/whole_cluster.h"
#include "command/operator.h"
#include "command/progress.h"
#include "command/text/text.h"
#include "server/logless.h"
#include "server/models.h"

namespace quorate::cli {
namespace {

using PoolRestore = quoratepb::BackupRestoreState;

constexpr client::Rpc<quoratepb::BackupRestoreRequest, PoolRestore> begin_restore_rpc{
    "/quoratepb.Backup/BeginRestore"};
constexpr client::Rpc<quoratepb::BackupUpload, PoolRestore> continue_restore_rpc{
    "/quoratepb.Backup/ContinueRestore"};
constexpr std::size_t upload_piece_bytes = 512U << 10U;

// As KEY=VALUE, so that a later --set replaces one of them.
void add_saved_settings(const toml::table& table, const std::string& prefix, quoratepb::PoolCreate& create) {
  for (const auto& [key, value] : table) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* inner = value.as_table()) {
      add_saved_settings(*inner, name + ".", create);
      continue;
    }
    std::ostringstream setting;
    setting << name << '=' << toml::node_view(value);
    create.add_settings(setting.str());
  }
}

// Takes the keyspace from the list of a directory, and returns the path of its file.
std::string take_from_list(const RestoreOptions& backup, quoratepb::PoolCreate& create) {
  const PoolState list = saved_keyspaces(backup.path, true);
  const auto saved = std::ranges::find(list.keyspaces(), backup.keyspace, &quoratepb::PoolKeyspace::name);
  if (saved == list.keyspaces().end()) {
    std::vector<std::string> names;
    for (const auto& each : list.keyspaces()) names.push_back(each.name());
    throw Failure{kBadArguments, fmt::format("choose one keyspace of the backup with --keyspace: {}",
                                             fmt::join(names, ", "))};
  }
  create.set_name(saved->name());
  create.set_protocol(saved->protocol());
  if (saved->from_file()) {
    print_warning("keyspace '" + saved->name() +
                  "' had its settings in a configuration file. It gets only those of --set");
  } else {
    create.set_port(saved->port());
    create.set_replicas(saved->wanted_replicas());
    try {
      add_saved_settings(toml::parse(saved->settings()), "", create);
    } catch (const toml::parse_error& error) {
      throw Failure{kIo, fmt::format("{}: the settings are not TOML: {}", backup.path, error.description())};
    }
  }
  return backup.path + "/" + saved->name() + ".db";
}

PoolRestore upload_and_wait(client::Client& node, const std::string& path, std::uint64_t size,
                            PoolRestore state) {
  ProgressLine progress;
  std::ifstream file(path, std::ios::binary);
  quoratepb::BackupUpload upload;
  upload.set_id(state.id());
  while (state.stage() != PoolRestore::DONE) {
    const bool sends = state.stage() == PoolRestore::RECEIVING;
    std::string& data = *upload.mutable_data();
    data.resize(sends ? std::min<std::uint64_t>(upload_piece_bytes, size - state.bytes()) : 0);
    upload.set_offset(state.bytes());
    if (sends && !file.read(data.data(), std::ssize(data))) throw Failure{kIo, path + " can not be read"};
    if (!sends) std::this_thread::sleep_for(std::chrono::milliseconds(50));
    state = expect(node.call(continue_restore_rpc, upload));
    switch (state.stage()) {
      case PoolRestore::RECEIVING: progress.show("Sending " + path, state.bytes(), size); break;
      case PoolRestore::CHECKING: progress.show("The node checks " + path, state.bytes(), size); break;
      case PoolRestore::LOADING: progress.show("The node loads " + path, state.bytes(), size); break;
      default: progress.show("Creating the keyspace");
    }
  }
  return state;
}

std::string replicas_to_come(const PoolState& pool) {
  if (pool.keyspaces().empty()) return "the keyspace is not listed yet";
  const quoratepb::PoolKeyspace& keyspace = pool.keyspaces(0);
  const auto voting = std::ranges::count(keyspace.replicas(), "voting", &quoratepb::PoolReplica::stage);
  const auto alive = std::ranges::count(pool.nodes(), "alive", &quoratepb::PoolNode::state);
  if (voting < std::min<std::ptrdiff_t>(keyspace.wanted_replicas(), alive))
    return fmt::format("{} of {} replicas have the data", voting, keyspace.wanted_replicas());
  return keyspace.leader() != 0 ? "" : "the keyspace has no leader yet";
}

}  // namespace

void add_into_pool_options(CLI::App& app, IntoPoolOptions& options) {
  const char* group = "Into a running pool";
  auto* chosen =
      app.add_flag("--into-pool", options.chosen, "make a new keyspace of the cluster at --endpoints")
          ->group(group);
  for (const char* of_a_node :
       {"--config", "--name", "--data-dir", "--wal-dir", "--initial-cluster", "--initial-cluster-token",
        "--initial-advertise-peer-urls", "--incomplete", "--skip-hash-check"})
    chosen->excludes(of_a_node);
  const auto add = [&](const char* name, auto& value, const char* help, const char* type) {
    return app.add_option(name, value, help)->type_name(type)->needs(chosen)->group(group);
  };
  add("--as", options.name, "its name (the one that it had)", "NAME");
  add("--port", options.port, "where every node serves it (from a directory: where it was)", "PORT")
      ->check(CLI::Range(1, 65535));
  add("--replicas", options.replicas, "how many nodes hold it", "N")->check(CLI::Range(1, 64));
  add("--set", options.settings, "a key of [[keyspace]], such as quota=1GiB; repeatable", "KEY=VALUE")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

int restore_into_pool(const Command& command, const CLI::App& app, const RestoreOptions& backup,
                      const IntoPoolOptions& options) {
  check_bump_revision(backup);
  quoratepb::BackupRestoreRequest request;
  quoratepb::PoolCreate& create = *request.mutable_keyspace();
  std::error_code error;
  const bool from_directory = std::filesystem::is_directory(backup.path, error);
  if (!from_directory && !backup.keyspace.empty())
    throw Failure{kBadArguments, "--keyspace chooses from a directory. Name the new keyspace with --as"};
  const std::string path = from_directory ? take_from_list(backup, create) : backup.path;
  const backup::Status status = verified_status(path);
  if (!status.flaw.empty() || !status.sealed) throw Failure{kIo, path + " is not whole"};
  warn_if_behind(path, status.kind.label);

  create.set_model(status.kind.model->name);
  if (status.kind.logless != nullptr) create.set_protocol(status.kind.logless->name);
  if (const auto& label = status.kind.label; label && !from_directory) {
    create.set_name(label->keyspace);
    create.set_protocol(label->protocol);
  }
  if (app.get_option("--protocol")->count() != 0) create.set_protocol(backup.flags.protocol);
  if (!options.name.empty()) create.set_name(options.name);
  if (options.port != 0) create.set_port(options.port);
  if (options.replicas != 0) create.set_replicas(options.replicas);
  for (const std::string& setting : options.settings) create.add_settings(setting);
  if (create.name().empty()) throw Failure{kBadArguments, "the file names no keyspace: add --as NAME"};
  if (create.port() == 0)
    throw Failure{kBadArguments, "add --port, where the nodes are to serve the keyspace"};
  if (backup.bump_revision != 0 && status.kind.model != &server::data_models().front())
    throw Failure{kBadArguments, "--bump-revision is only for the etcd model"};
  request.set_size(std::filesystem::file_size(path, error));
  request.set_bump_revision(backup.bump_revision);

  const Reached guard = reach_pool(command);
  if (!guard.has_admin)
    throw Failure{kError, "only a node of release 0.4 or later restores into a running pool"};
  client::Options connection = guard.client->options();
  // The node takes longer than usual to give up on the directory, and then says why.
  connection.command_timeout =
      std::max<std::chrono::nanoseconds>(command.patience(), std::chrono::seconds(30));
  client::Client node(connection);
  const PoolRestore done =
      upload_and_wait(node, path, request.size(), expect(node.call(begin_restore_rpc, request)));
  for (const std::string& warning : done.warnings()) print_warning(warning);

  const PoolState pool = await_pool(command, create.name(), &replicas_to_come, std::nullopt);
  const quoratepb::PoolKeyspace& keyspace = pool.keyspaces(0);
  print(command.format() == Format::json
            ? json(keyspace) + "\n"
            : fmt::format("Keyspace {} restored from {}\nendpoints {}\n", keyspace.name(), path,
                          fmt::join(keyspace.addresses(), ",")));
  return kOk;
}

}  // namespace quorate::cli
