// `quorate snapshot restore --into-pool`: a backup becomes a new keyspace of a running cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "command/snapshot_files.h"

namespace quorate::cli {

struct IntoPoolOptions {
  bool chosen = false;
  bool open = false;
  std::string name;
  std::uint32_t port = 0;
  std::uint32_t replicas = 0;
  std::vector<std::string> settings;
};

void add_into_pool_options(CLI::App& app, IntoPoolOptions& options);  // after add_restore_options()
int restore_into_pool(const Command& command, const CLI::App& app, const RestoreOptions& backup,
                      const IntoPoolOptions& options);

}  // namespace quorate::cli
