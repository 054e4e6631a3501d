// A backup of all keyspaces of a cluster: a directory with NAME.db for each, and cluster.json, which lists
// them with their settings. Each file is whole in itself. Together they are not of one moment. If a keyspace
// could not be saved, the list of the others is called incomplete.json.
#pragma once

#include <string>
#include <vector>

#include "api/proto/pool.pb.h"
#include "cli/data/save.h"
#include "command/snapshot_files.h"

namespace quorate::cli {

// `logins` are NAME=USER:PASSWORD, for keyspaces that are to be saved at their own ports.
int save_cluster(const Command& command, const SaveOptions& options, const std::vector<std::string>& logins);
int restore_cluster(const Command& command, const RestoreOptions& options);

// The keyspaces that were saved in the directory. Throws Failure.
[[nodiscard]] quoratepb::PoolSurveyResponse saved_keyspaces(const std::string& directory,
                                                            bool may_be_incomplete);

}  // namespace quorate::cli
