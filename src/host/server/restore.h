// Snapshots, as `quorate snapshot save` and `etcdctl snapshot save` make them, of this server or of etcd:
// looked at, and made the beginning of a new cluster. Those of release 0.1 have a format of their own.
// `quorate znode snapshot` writes that format too.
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

struct BackupStatus {
  std::uint32_t hash = 0;     // of the whole file
  std::int64_t revision = 0;  // the store's
  std::uint64_t keys = 0;     // all pairs of the file, as etcd counts them; of release 0.1's: live keys
  std::uint64_t bytes = 0;    // of the file, but for etcd's checksum
  std::string version = {};   // of the format, where the file tells it
  std::string flaw = {};      // what is missing, where it was taken from a damaged member
  bool sealed = true;         // it has a checksum; a copy of etcd's member/snap/db has none
};
// An error also where the checksum is wrong, unless it is not looked at.
[[nodiscard]] std::expected<BackupStatus, std::string> backup_status(const std::string& file,
                                                                     bool checked = true);

// Who a first member of the configured cluster is, before it ever started.
[[nodiscard]] runtime::Identity first_identity(const Config& config);

struct RestoreOptions {
  std::string keyspace = {};  // may be empty where there is only one
  // Of a snapshot that lacks something what is there: the live keys, without their history.
  bool incomplete = false;
  std::int64_t passed_revisions = 0;  // the first that is new is so much later, and all before are compacted
  std::function<void(const std::string&)> warn = nullptr;  // of what is restored, and will not work
};
// Makes the data directory of the configured node from a snapshot that backup_status() has found good.
[[nodiscard]] std::expected<runtime::Restored, std::string> restore_node(const Config& config,
                                                                         const std::string& backup,
                                                                         const RestoreOptions& options);

struct SavedKeyspace {
  cluster::Spec spec;
  bool from_file = false;
  std::string file;
};
// The same from a snapshot of each keyspace. Those that were created at run time become a new pool.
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
