#include "command/snapshot_files.h"

#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/data/whole_cluster.h"
#include "command/progress.h"
#include "command/text/text.h"
#include "process/ownership.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/restore.h"

namespace quorate::cli {
namespace {

// A file that release 0.1 took from a damaged member.
std::string not_whole(const std::string& path, const backup::Status& status) {
  return path + ": it is not whole, for it was taken from a damaged member: " + status.flaw;
}

std::uint64_t size_or_zero(const std::string& path) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  return error ? 0 : size;
}

// What `snapshot status` prints after the columns that etcd's tools have.
struct StatusField {
  const char* heading;
  const char* json_name;
  const char* field_name;
  std::string text;
  std::string json;
};

std::vector<StatusField> fields_of(const backup::Kind& kind) {
  std::vector<StatusField> fields{
      {"MODEL", "model", "Model", kind.model->name, json_string(kind.model->name)}};
  if (!kind.label) return fields;
  const backup::Label& label = *kind.label;
  const std::string position = std::to_string(label.position);
  const std::string time = backup::utc_text(label.time);
  fields.insert(
      fields.end(),
      {{"PROTOCOL", "protocol", "Protocol", label.protocol, json_string(label.protocol)},
       {"KEYSPACE", "keyspace", "Keyspace", label.keyspace, json_string(label.keyspace)},
       {"CLUSTER", "cluster_id", "ClusterID", hex(label.cluster.value), std::to_string(label.cluster.value)},
       {"POSITION", "position", "Position", position, position},
       {"TIME", "time", "Time", time, json_string(time)},
       {"STATE", "may_be_behind", "MayBeBehind", label.may_be_behind ? "may be behind" : "complete",
        label.may_be_behind ? "true" : "false"}});
  return fields;
}

}  // namespace

backup::Status verified_status(const std::string& path, bool checked) {
  // This is what a command that failed leaves behind `> FILE`.
  if (std::error_code error; std::filesystem::file_size(path, error) == 0 && !error)
    throw Failure{kIo, path + " is empty: the program that wrote it failed. Take a new snapshot"};
  ProgressLine line;
  auto status = backup::status_of(
      path, checked, [&line, task = "Checking " + path, total = size_or_zero(path)](std::uint64_t bytes) {
        line.show(task, bytes, total);
      });
  if (!status) throw Failure{kIo, status.error()};
  return std::move(*status);
}

void check_bump_revision(const RestoreOptions& options) {
  if (options.mark_compacted != (options.bump_revision > 0))
    throw Failure{kBadArguments, "--bump-revision and --mark-compacted are given together, or neither is"};
}

void warn_if_behind(const std::string& path, const std::optional<backup::Label>& label) {
  if (!label || !label->may_be_behind) return;
  print_warning(fmt::format(
      "{} was saved without a quorum and may be behind. It reaches to position {}, and lacks any later write",
      path, label->position));
}

server::RestoreOptions options_with_progress(const RestoreOptions& options) {
  struct Shown {
    ProgressLine line;
    std::string file;
    std::string task;
    std::uint64_t total = 0;
  };
  const auto shown = std::make_shared<Shown>();
  return {.keyspace = options.keyspace,
          .incomplete = options.incomplete,
          .passed_revisions = options.bump_revision,
          .warn = [shown](const std::string& words) { shown->line.clear(), print_warning(words); },
          .progress =
              [shown](const std::string& file, std::uint64_t bytes) {
                if (shown->file != file) {
                  shown->file = file;
                  shown->task = "Restoring " + file;
                  shown->total = size_or_zero(file);
                }
                shown->line.show(shown->task, bytes, shown->total);
              }};
}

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
  app.add_flag("--incomplete", options.incomplete, "restore what an incomplete file or directory has");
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
  check_bump_revision(options);
  if (std::error_code ignored; std::filesystem::is_directory(options.path, ignored))
    return restore_cluster(command, options);
  const server::Config config = configuration(options);
  const auto status = verified_status(options.path, !options.skip_hash_check);
  if (!status.flaw.empty() && !options.incomplete)
    throw Failure{kIo, not_whole(options.path, status) + ". Use --incomplete to restore the remaining keys"};
  if (!status.sealed && !options.skip_hash_check)
    throw Failure{
        kIo, options.path +
                 ": it does not end with a checksum, as snapshots do. A copy of etcd's member/snap/db has "
                 "none: --skip-hash-check takes it as it is"};
  const std::int64_t revision = status.revision + options.bump_revision;
  const server::OwnerKeeper owner(config.data, config.log_directory);
  warn_if_behind(options.path, status.kind.label);
  const auto done = server::restore_node(config, options.path, options_with_progress(options));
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
  const auto status = verified_status(path);
  if (!status.flaw.empty()) throw Failure{kIo, not_whole(path, status)};
  std::vector<std::string> headings{"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"};
  std::vector<std::string> cells{hex(status.hash), std::to_string(status.revision),
                                 std::to_string(status.keys), human_bytes(status.bytes)};
  std::string as_json =
      fmt::format(R"({{"hash":{},"revision":{},"totalKey":{},"totalSize":{},"version":{})", status.hash,
                  status.revision, status.keys, status.bytes, json_string(status.version));
  std::string as_fields = fmt::format("\"Hash\" : {}\n\"Revision\" : {}\n\"Keys\" : {}\n\"Size\" : {}\n",
                                      status.hash, status.revision, status.keys, status.bytes);
  for (const StatusField& field : fields_of(status.kind)) {
    headings.emplace_back(field.heading);
    cells.push_back(field.text);
    as_json += fmt::format(",\"{}\":{}", field.json_name, field.json);
    as_fields += fmt::format("\"{}\" : {}\n", field.field_name, field.json);
  }
  Table table(std::move(headings));
  table.row(cells);
  switch (command.format()) {
    case Format::json: print(as_json + "}\n"); break;
    case Format::table: print(table.str()); break;
    case Format::fields: print(as_fields); break;
    case Format::simple: print(fmt::format("{}\n", fmt::join(cells, ", "))); break;
  }
  return kOk;
}

}  // namespace quorate::cli
