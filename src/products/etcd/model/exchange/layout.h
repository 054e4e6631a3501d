// What stands where in etcd's store, which is a bbolt file: its member/snap/db, and its snapshots. Buckets,
// and in each, pairs in the order of their keys (etcd: server/storage/schema, server/storage/mvcc).
//
//   key              revision: 8 bytes, '_', 8 bytes; of a deletion 't' behind   mvccpb.KeyValue; of a
//                    deletion only its key; of a revision that a restore made up, nothing
//   lease            id: 8 bytes                                                 leasepb.Lease
//   alarm            etcdserverpb.AlarmMember                                    nothing
//   auth             authEnabled, authRevision                                   1 byte, 8 bytes
//   authUsers        name                                                        authpb.User
//   authRoles        name                                                        authpb.Role
//   members          id in hexadecimal digits                                    JSON
//   members_removed  the same                                                    "removed"
//   cluster          clusterVersion, downgrade                                   text
//   meta             consistent_index, term; the revisions of compactions        8 bytes; as in `key`
//                    confState                                                   JSON
//
// Numbers are big endian.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "etcd/model/tables.h"

namespace quorate::models::etcd::exchange {

namespace bucket {
inline constexpr std::string_view alarm = "alarm";
inline constexpr std::string_view auth = "auth";
inline constexpr std::string_view roles = "authRoles";
inline constexpr std::string_view users = "authUsers";
inline constexpr std::string_view cluster = "cluster";
inline constexpr std::string_view key = "key";
inline constexpr std::string_view lease = "lease";
inline constexpr std::string_view members = "members";
inline constexpr std::string_view members_removed = "members_removed";
inline constexpr std::string_view meta = "meta";
}  // namespace bucket

inline constexpr std::string_view auth_enabled = "authEnabled";
inline constexpr std::string_view auth_revision = "authRevision";
inline constexpr std::string_view consistent_index = "consistent_index";
inline constexpr std::string_view term = "term";
inline constexpr std::string_view conf_state = "confState";
inline constexpr std::string_view compaction_begun = "scheduledCompactRev";
inline constexpr std::string_view compaction_done = "finishedCompactRev";
inline constexpr std::string_view storage_version = "storageVersion";

inline std::string number(std::uint64_t v) {
  std::string out;
  append_u64(out, v);
  return out;
}

inline std::string revision_key(Position at, bool deleted = false) {
  std::string out = number(static_cast<std::uint64_t>(at.revision));
  out += '_';
  append_u64(out, at.sub);
  if (deleted) out += 't';
  return out;
}

struct Revision {
  Position at;
  bool deleted = false;
};
inline std::optional<Revision> revision_of(std::string_view key) {
  constexpr std::size_t plain = 17;
  const bool marked = key.size() == plain + 1 && key.back() == 't';
  if (key.size() != plain && !marked) return std::nullopt;
  const std::uint64_t revision = read_u64(key);
  const std::uint64_t sub = read_u64(key.substr(9));
  if (revision > INT64_MAX || sub >= last_sub || key[8] != '_') return std::nullopt;
  return Revision{{static_cast<std::int64_t>(revision), static_cast<std::uint32_t>(sub)}, marked};
}

}  // namespace quorate::models::etcd::exchange
