// Maintenance.Downgrade: holds a cluster to what an earlier release can follow (docs/guide/upgrade.md).
#pragma once

#include "etcd/api/core.h"

namespace quorate::api::etcd {

void answer_downgrade(Core& core, CallPtr call, const Message& message);

// For a call that needs the present release: answers it, and returns true, while a downgrade is enabled.
[[nodiscard]] bool refused_by_downgrade(Core& core, http::Call& call);

}  // namespace quorate::api::etcd
