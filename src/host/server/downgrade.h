// Whether an earlier release can take over the data of a running cluster (docs/guide/upgrade.md).
#pragma once

#include <functional>
#include <string>

#include "runtime/node.h"

namespace quorate::cluster {
class Pool;
}

namespace quorate::server {

// `minor` names the release 0.MINOR. `done` gets the reason against it, which is empty if there is none. It
// runs on the caller's lane, and not at all if the node stops first. `pool` is null for a node that can be in
// none.
void check_downgrade(runtime::Node& node, const cluster::Pool* pool, int minor,
                     std::move_only_function<void(std::string)> done);

}  // namespace quorate::server
