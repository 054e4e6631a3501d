// ZooKeeper's configuration, as people keep it, taken for a node of one keyspace with ZooKeeper's model. What
// can not be honoured is told among the warnings, and what needs no setting here among the notes.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"

namespace quorate::server {

// By its keys: a file of ours has a table for its keyspaces.
[[nodiscard]] bool is_zoo_cfg(const std::string& text);

// Reads also `myid` in dataDir, dynamicConfigFile, JVMFLAGS and SERVER_JVMFLAGS. The error is one line that
// names file, line and key.
[[nodiscard]] std::expected<Config, std::string> parse_zoo_cfg(const std::string& text,
                                                               const std::string& file_name);

}  // namespace quorate::server
