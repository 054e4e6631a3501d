#include "command/snapshot_files.h"

#include <filesystem>

#include <fmt/format.h>

#include "cli/data/whole_cluster.h"
#include "command/text/text.h"
#include "process/ownership.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/restore.h"

namespace quorate::cli {
namespace {

// A file that release 0.1 took from a damaged member.
std::string not_whole(const std::string& path, const server::BackupStatus& status) {
  return path + ": it is not whole, for it was taken from a damaged member: " + status.flaw;
}

// What a command that failed leaves behind `> FILE`.
server::BackupStatus status_of(const std::string& path, bool checked = true) {
  std::error_code error;
  if (std::filesystem::file_size(path, error) == 0 && !error)
    throw Failure{kIo, path + " is empty: the program that wrote it failed. Take a new snapshot"};
  auto status = server::backup_status(path, checked);
  if (!status) throw Failure{kIo, status.error()};
  return std::move(*status);
}

}  // namespace

server::Config configuration(const RestoreOptions& options) {
  auto flags = options.flags;
  flags.peer_tls.automatic = true;  // peer URLs may be https; certificates are the server's business
  auto config = options.config.empty() ? server::from_etcd_flags(flags)
                                       : server::read_config(options.config, server::protocol_names(),
                                                             server::data_model_names());
  if (!config) throw Failure{kBadArguments, config.error()};
  return std::move(*config);
}

void add_restore_options(CLI::App& app, RestoreOptions& options) {
  app.add_option("path", options.path, "the file to read, or the directory of `save --all`")->required();
  add_node_options(app, options);
  app.add_flag("--incomplete", options.incomplete,
               "restore the remaining live keys of an incomplete snapshot");
  app.add_flag("--skip-hash-check", options.skip_hash_check,
               "take a file without a checksum: a copy of etcd's member/snap/db");
  app.add_option("--bump-revision", options.bump_revision,
                 "raise the revision by this amount; choose more than the writes since the snapshot")
      ->type_name("N")
      ->check(CLI::Range(std::int64_t{0}, std::int64_t{1} << 62U));
  app.add_flag("--mark-compacted", options.mark_compacted,
               "with --bump-revision: refuse older revisions, so that clients reload");
}

void add_node_options(CLI::App& app, RestoreOptions& options) {
  auto* config =
      app.add_option("--config,-c", options.config, "the node's configuration, as for quorate serve")
          ->type_name("FILE");
  app.add_option("--keyspace", options.keyspace, "which of its keyspaces, if there are several")
      ->type_name("NAME");
  const auto flag = [&](const char* name, std::string& value, const char* help, const char* type) {
    app.add_option(name, value, help)->type_name(type)->excludes(config)->group("Instead of --config");
  };
  auto& flags = options.flags;
  flag("--name", flags.name, "this member's name", "NAME");
  flag("--data-dir", flags.data_dir, "directory to make (NAME.etcd)", "DIR");
  flag("--wal-dir", flags.wal_dir, "directory of the log (below the data's)", "DIR");
  flag("--initial-cluster", flags.initial_cluster, "NAME=URL of every member of the new cluster", "LIST");
  flag("--initial-cluster-token", flags.initial_cluster_token, "the new cluster's name", "TOKEN");
  flag("--initial-advertise-peer-urls", flags.initial_advertise_peer_urls, "where members reach this one",
       "URLS");
  flag("--protocol", flags.protocol, "the consensus protocol", "NAME");
}

bool names_node(const CLI::App& app) {
  return app.get_option("--config")->count() + app.get_option("--name")->count() +
             app.get_option("--data-dir")->count() !=
         0;
}

int restore_snapshot(const Command& command, const CLI::App& app, const RestoreOptions& options) {
  if (!names_node(app))
    throw Failure{kBadArguments, "name the node: --config FILE, or --name and --data-dir"};
  if (options.mark_compacted != (options.bump_revision > 0))
    throw Failure{kBadArguments, "--bump-revision and --mark-compacted are given together, or neither is"};
  if (std::error_code ignored; std::filesystem::is_directory(options.path, ignored))
    return restore_cluster(command, options);
  const server::Config config = configuration(options);
  const auto status = status_of(options.path, !options.skip_hash_check);
  if (!status.flaw.empty() && !options.incomplete)
    throw Failure{kIo, not_whole(options.path, status) + ". Use --incomplete to restore the remaining keys"};
  if (!status.sealed && !options.skip_hash_check)
    throw Failure{
        kIo, options.path +
                 ": it does not end with a checksum, as snapshots do. A copy of etcd's member/snap/db has "
                 "none: --skip-hash-check takes it as it is"};
  const std::int64_t revision = status.revision + options.bump_revision;
  const server::OwnerKeeper owner(config.data, config.log_directory);
  const auto done = server::restore_node(config, options.path,
                                         {.keyspace = options.keyspace,
                                          .incomplete = options.incomplete,
                                          .passed_revisions = options.bump_revision,
                                          .warn = print_warning});
  if (!done) throw Failure{kError, done.error()};
  if (const auto missing = server::unrestored(config); !missing.empty()) print_warning(missing);
  if (command.format() == Format::json) {
    print(fmt::format(
        "{{\"path\":{},\"data\":{},\"member_id\":{},\"cluster_id\":{},\"revision\":{},\"index\":{}}}\n",
        json_string(options.path), json_string(config.data), config.id.value, done->cluster.value, revision,
        done->index.value));
  } else {
    const auto what = status.flaw.empty() ? "" : " (what was there of it: " + status.flaw + ")";
    print(fmt::format("Restored revision {}{} to {}, as member {} of cluster {}\n", revision, what,
                      config.data, hex(config.id.value), hex(done->cluster.value)));
    if (config.members.size() > 1) {
      print(fmt::format("Do the same for each of the {} members, from the same file; then start them.\n",
                        config.members.size()));
    }
  }
  return kOk;
}

int snapshot_status(const Command& command, const std::string& path) {
  const auto status = status_of(path);
  if (!status.flaw.empty()) throw Failure{kIo, not_whole(path, status)};
  const auto hash = hex(status.hash);
  switch (command.format()) {
    case Format::json:
      print(fmt::format("{{\"hash\":{},\"revision\":{},\"totalKey\":{},\"totalSize\":{},\"version\":{}}}\n",
                        status.hash, status.revision, status.keys, status.bytes,
                        json_string(status.version)));
      break;
    case Format::table: {
      Table table({"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"});
      table.row(
          {hash, std::to_string(status.revision), std::to_string(status.keys), human_bytes(status.bytes)});
      print(table.str());
      break;
    }
    case Format::fields:
      print(fmt::format("\"Hash\" : {}\n\"Revision\" : {}\n\"Keys\" : {}\n\"Size\" : {}\n", status.hash,
                        status.revision, status.keys, status.bytes));
      break;
    case Format::simple:
      print(fmt::format("{}, {}, {}, {}\n", hash, status.revision, status.keys, human_bytes(status.bytes)));
      break;
  }
  return kOk;
}

}  // namespace quorate::cli
