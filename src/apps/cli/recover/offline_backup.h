// `quorate snapshot save --data-dir`: a backup from the directories of stopped nodes, which are only read.
#pragma once

#include <string>
#include <vector>

#include "command/command.h"

namespace quorate::cli {

struct OfflineBackupOptions {
  std::vector<std::string> directories;
  std::string config;
  std::string log_directory;
  std::string keyspace;
  bool log_is_lost = false;

  [[nodiscard]] bool chosen() const { return !directories.empty() || !config.empty(); }
};

void add_offline_backup_options(CLI::App& app, OfflineBackupOptions& options);
// With `all`, `path` is a new directory that gets every keyspace.
int save_from_directories(const Command& command, const std::string& path, bool all,
                          const OfflineBackupOptions& options);

}  // namespace quorate::cli
