// A backup of all keyspaces of a cluster: a directory with NAME.db for each, and cluster.json, which lists
// them with their settings. Each file is whole in itself. Together they are not of one moment.
#pragma once

#include <string>
#include <vector>

#include "command/command.h"
#include "command/snapshot_files.h"

namespace quorate::cli {

// `logins` are NAME=USER:PASSWORD, for keyspaces that do not know the user of the command.
int save_cluster(const Command& command, const std::string& directory,
                 const std::vector<std::string>& logins);
int restore_cluster(const Command& command, const RestoreOptions& options);

}  // namespace quorate::cli
