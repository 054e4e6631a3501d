// The protocols that a pool itself runs on (src/engine/cluster). Every node of every release must have the
// same.
#pragma once

#include "core/atomic_commit.h"
#include "core/descriptor.h"
#include "core/dissemination.h"

namespace quorate::registry {

[[nodiscard]] const Descriptor& for_directory();
[[nodiscard]] dissemination::Factory for_pulse();
[[nodiscard]] atomic_commit::Factory for_shards();

}  // namespace quorate::registry
