// Makes a backup (backup/file.h) the beginning of a new cluster, or of a new keyspace in a running pool.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "cluster/atlas.h"
#include "cluster/names.h"
#include "config/config.h"
#include "runtime/identity.h"
#include "runtime/restore.h"

namespace quorate::server {

// Who a first member of the configured cluster is, before it ever started.
[[nodiscard]] runtime::Identity first_identity(const Config& config);

struct RestoreOptions {
  std::string keyspace = {};  // may be empty where there is only one
  // Of a snapshot that lacks something what is there: the live keys, without their history.
  bool incomplete = false;
  std::int64_t passed_revisions = 0;  // the first that is new is so much later, and all before are compacted
  std::function<void(const std::string&)> warn = nullptr;  // of what is restored, and will not work
  // Is told how many bytes of a file have been read.
  std::function<void(const std::string& file, std::uint64_t bytes)> progress = nullptr;
  std::string policy = {};  // of the saved pool, as the directory stores it; empty: it had none
};
// Makes the data directory of the configured node from a snapshot that backup::status_of() has found good.
[[nodiscard]] std::expected<runtime::Restored, std::string> restore_node(const Config& config,
                                                                         const std::string& backup,
                                                                         const RestoreOptions& options);

// Makes the state that a new keyspace of a running pool begins with, at `path`. Returns true if that state
// has users of its own, so that the first users of the keyspace's settings are not added.
[[nodiscard]] std::expected<bool, std::string> prepare_keyspace(const Config& config,
                                                                const Keyspace& keyspace,
                                                                const std::string& backup,
                                                                const RestoreOptions& options,
                                                                const std::string& path);

struct SavedKeyspace {
  cluster::Spec spec;
  bool from_file = false;
  std::string file;
  bool pinned = false;  // its pool left its members alone
};
// The same from a snapshot of each keyspace. Those that were created at run time become a new pool. So do
// those of the configuration that had more replicas than there are first members, so that they grow back.
[[nodiscard]] std::expected<runtime::Restored, std::string> restore_all(
    const Config& config, const std::vector<SavedKeyspace>& saved, const RestoreOptions& options);
[[nodiscard]] inline bool is_keyspace_name(const std::string& name) { return cluster::is_plain_name(name); }

// For a restored node that has not started yet: which keyspaces have no data, and what to do. Empty if all
// have.
[[nodiscard]] std::string unrestored(const Config& config);
// The consent to begin a keyspace empty holds for one start, and not for a later restore.
void forget_consents(const Config& config);

// What a store of the etcd model brings along that will not work: alarms, and passwords that cost too much.
[[nodiscard]] std::vector<std::string> warnings_of_store(const storage::Engine& engine);

}  // namespace quorate::server
