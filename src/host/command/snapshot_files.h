// What `quorate snapshot` does with a file, without a cluster: tells what is in it, and makes a node's data
// directory from it.
#pragma once

#include <string>

#include "backup/file.h"
#include "command/command.h"
#include "etcd/config/etcd_flags.h"
#include "server/restore.h"

namespace quorate::cli {

struct RestoreOptions {
  std::string path;
  std::string config;    // a TOML file; else etcd's flags
  std::string keyspace;  // of the TOML file's
  bool incomplete = false;
  bool skip_hash_check = false;
  std::int64_t bump_revision = 0;
  bool mark_compacted = false;
  server::EtcdFlags flags;
};

void add_restore_options(CLI::App& app, RestoreOptions& options);
// Those of them that say for which node.
void add_node_options(CLI::App& app, RestoreOptions& options);
[[nodiscard]] bool names_node(const CLI::App& app);
[[nodiscard]] server::Config configuration(const RestoreOptions& options);
[[nodiscard]] server::RestoreOptions options_with_progress(const RestoreOptions& options);
// Reads and verifies the whole file, and shows the progress of that. Throws Failure.
[[nodiscard]] backup::Status verified_status(const std::string& path, bool checked = true);
void check_bump_revision(const RestoreOptions& options);  // throws Failure
void warn_if_behind(const std::string& path, const std::optional<backup::Label>& label);
int restore_snapshot(const Command& command, const CLI::App& app, const RestoreOptions& options);
int snapshot_status(const Command& command, const std::string& path);

}  // namespace quorate::cli
