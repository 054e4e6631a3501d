// The backup of a keyspace that has a replicated log. All calls belong to the lane of the keyspace.
#pragma once

#include <functional>

#include "backup/stream.h"
#include "config/config.h"
#include "node/node.h"

namespace quorate::backup {

// The label of a backup that begins now. Whoever takes the backup fills in the position.
[[nodiscard]] Label label_for(const node::Node& node, const server::Keyspace& config, bool without_quorum);

// Waits until the replica has applied all that a quorum had committed, unless `label.may_be_behind` is set.
// It then calls `content` while no command is half applied. Without `content`, the file holds the rows of the
// state.
[[nodiscard]] StreamPtr of_log(node::Keyspace& keyspace, Label label,
                               std::function<StreamPtr()> content = nullptr);

}  // namespace quorate::backup
