// A pool that begins with data: from a backup, or from the directories of surviving nodes.
#pragma once

#include <span>
#include <vector>

#include "cluster/atlas.h"
#include "config/config.h"
#include "runtime/restore.h"

namespace quorate::server {

struct RefoundedKeyspace {
  cluster::KeyspaceRow row;  // only `spec`, `from_file` and `pinned` count
  runtime::RestoreConfig* how = nullptr;
  bool configured = false;  // the files of the first members have it, so its members are those nodes
};

// Makes `keyspaces` those of a new pool, and returns its first atlas, which is added to the log that `first`
// describes. Each keyspace gets a replica at every first member, so that all members write the same atlas.
// Placement then adds or removes replicas until there are as many as the keyspace wants. The pool has the
// time-outs and the token of `like`. `policy` is the text that the directory's row has as its settings.
cluster::Delta refound_pool(const cluster::Head& like, std::span<const RefoundedKeyspace> keyspaces,
                            runtime::RestoreConfig& first, const std::string& policy = {});

// The same where the last `specs.size()` of `keyspaces` were created at run time. Without those, no pool is
// founded.
void refound_pool(const Config& config, const std::vector<cluster::Spec>& specs,
                  std::span<runtime::RestoreConfig> keyspaces);

}  // namespace quorate::server
