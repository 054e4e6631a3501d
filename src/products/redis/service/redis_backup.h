// Backups of a keyspace by gossip. With a log, Redis's model is saved like any other (backup/log.h).
#pragma once

#include "backup/stream.h"
#include "redis/ring/group.h"

namespace quorate::server {

// `group` must outlive the stream.
[[nodiscard]] backup::StreamPtr backup_of_ring(eventual::Group& group, backup::Label label);

}  // namespace quorate::server
