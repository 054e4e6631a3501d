// The backup of a keyspace with etcd's model. Its content is a file of etcd's (etcd/model/exchange).
#pragma once

#include "backup/format.h"
#include "etcd/api/core.h"

namespace quorate::api::etcd {

// The state at the moment of the call, or that of the shards. No command may be half applied.
[[nodiscard]] backup::StreamPtr snapshot_content(Core& core);
// The same for a state that no node is serving.
[[nodiscard]] backup::StreamPtr snapshot_content(backup::State state,
                                                 std::unique_ptr<storage::Inspection> inspection);

// Answers `etcdctl snapshot save` with blobs of 32 KiB, and at last the SHA-256 of all of them. Unlike etcd,
// it needs a quorum, so that the file has every write that was acknowledged before the call.
void send_snapshot(Core& core, const CallPtr& call);

}  // namespace quorate::api::etcd
