#include <CLI/App.hpp>
#include <CLI/Validators.hpp>

#include "cli/data/into_pool.h"
#include "cli/data/save.h"
#include "cli/data/whole_cluster.h"
#include "cli/recover/offline_backup.h"
#include "command/snapshot_files.h"
#include "command/verbs.h"
#include "server/models.h"

namespace quorate::cli {

int snapshot(std::vector<std::string> args) {
  Command command(
      "snapshot", "Copy the whole store into a file, and back.",
      R"(save works at the port of any model. The file holds every write that was acknowledged before the command
began, or the command fails. The file appears under its name only when it is complete, checked and on disk.

restore creates the data directory of one member of a new cluster. Revisions, history, leases and users are
kept. The old membership is not. Run it for every initial member, from the same file, before starting them.
The directory must not hold a node yet. A directory of `save --all` restores every keyspace at once.
With --into-pool, one keyspace is restored into a running cluster instead.

status verifies the file. It prints its hash, revision, keys and size, and then its model, protocol, keyspace,
cluster, position and time, and whether it is complete or may be behind.

A file of etcd's model has etcd's format. etcdutl reads it, and Quorate reads etcd's snapshots.

EXAMPLES
  quorate snapshot save backup.db
  quorate snapshot save backup.db --endpoints 10.0.0.2:6379   the keyspace at that port
  quorate snapshot save --all backup                          every keyspace; restore takes the directory
  quorate snapshot save backup.db --data-dir /var/lib/quorate from a stopped node; may be behind
  quorate snapshot status backup.db -w table
  quorate snapshot restore backup.db --into-pool --as yesterday --port 2390
  quorate snapshot restore backup.db --config node1.toml      then: quorate serve --config node1.toml
  quorate snapshot restore backup.db --name n1 --data-dir n1.etcd \
      --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380 \
      --initial-advertise-peer-urls http://10.0.0.1:2380 --initial-cluster-token after-the-fire)");
  SaveOptions saving;
  std::string& path = saving.path;
  bool all = false;
  std::vector<std::string> logins;
  OfflineBackupOptions offline;
  auto& save_app = command.sub("save", "Save a snapshot.", [&] {
    if (offline.chosen() && (!saving.model.empty() || !logins.empty()))
      throw Failure{kError,
                    "--model and --login are for a running cluster: a data directory names its models, and "
                    "needs no login"};
    if (offline.chosen()) return save_from_directories(command, path, all, offline);
    return all ? save_cluster(command, saving, logins) : save_snapshot(command, saving);
  });
  save_app.add_flag("--without-quorum", saving.without_quorum, "take what one node has, which may be behind");
  save_app
      .add_option("--model", saving.model,
                  "of the keyspace; chooses the usual port, and is needed before release 0.4")
      ->check(CLI::IsMember(server::data_model_names()));
  save_app
      .add_option("--token", saving.token, "for Consul's model an ACL token; for Ethereum's the admin_token")
      ->envname("CONSUL_HTTP_TOKEN");
  auto* of_all = save_app.add_flag("--all", all, "every keyspace of the cluster, into a new directory");
  save_app.add_option("--login", logins, "with --all: save a keyspace with a user or token of its own")
      ->allow_extra_args(false)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->needs(of_all)
      ->type_name("NAME=USER:PASSWORD");
  add_offline_backup_options(save_app, offline);
  save_app.add_option("path", path, "the file to write")->required();
  RestoreOptions options;
  CLI::App* restore_app = nullptr;
  IntoPoolOptions into_pool;
  restore_app = &command.sub("restore", "Make a node's data directory, or a keyspace, from a snapshot.", [&] {
    return into_pool.chosen ? restore_into_pool(command, *restore_app, options, into_pool)
                            : restore_snapshot(command, *restore_app, options);
  });
  add_restore_options(*restore_app, options);
  add_into_pool_options(*restore_app, into_pool);
  auto& status_app = command.sub("status", "Check a snapshot and summarise it.",
                                 [&] { return snapshot_status(command, path); });
  status_app.add_option("path", path, "the file to read")->required();
  return command.run(std::move(args));
}

}  // namespace quorate::cli
