// What stands in etcd's log, as commands of this model (etcd: api/etcdserverpb/raft_internal.proto).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.h"

namespace quorate::models::etcd::exchange {

// etcd before 3.6 has new passwords themselves in its log.
using HashPassword = std::function<std::string(const std::string& password)>;

// Nothing where an entry changes none of the state that this model has: what is told of members and versions,
// reads, requests of etcd's second version.
[[nodiscard]] std::optional<Bytes> command_of(std::string_view entry, const HashPassword& hash);

}  // namespace quorate::models::etcd::exchange
