// Whose votes count at the end of an etcd member's log. etcd logs a change of members before it checks it, so
// the log also holds changes that it rejected.
#pragma once

#include <expected>
#include <filesystem>
#include <set>
#include <string>

#include "core/ids.h"
#include "etcd/takeover/etcd_log.h"
#include "storage/bolt/reader.h"

namespace quorate::server::takeover {

// `snapshots` is the member's member/snap. `applied` is how far its store is in the log.
[[nodiscard]] std::expected<std::set<NodeId>, std::string> etcd_voters(const std::filesystem::path& snapshots,
                                                                       storage::bolt::Reader& store,
                                                                       Index applied, const EtcdLog& log);

}  // namespace quorate::server::takeover
