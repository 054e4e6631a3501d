// Which of Consul's commands are refused when a keyspace has no room (server/space_watch.h).
#pragma once

#include "core/bytes.h"

namespace quorate::server {

// False for deletions, and for what keeps a cluster working: health, the renewal of sessions, the release of
// locks, ACLs, and what a node's own files define.
[[nodiscard]] bool consul_command_adds_data(const Bytes& command);

}  // namespace quorate::server
