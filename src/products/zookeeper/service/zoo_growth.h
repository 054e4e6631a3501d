// Which of ZooKeeper's commands are refused when a keyspace has no room (server/space_watch.h).
#pragma once

#include "core/bytes.h"
#include "storage/engine.h"

namespace quorate::server {

// True if it creates a znode or makes one of `state` larger. Sessions go on, so that clients can delete.
[[nodiscard]] bool znode_command_adds_data(const Bytes& command, const storage::Reader& state);

}  // namespace quorate::server
