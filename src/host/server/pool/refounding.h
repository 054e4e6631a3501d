// A pool that begins with data: from a backup, or from one node that goes on alone.
#pragma once

#include <span>
#include <vector>

#include "cluster/atlas.h"
#include "config/config.h"
#include "runtime/restore.h"

namespace quorate::server {

// The last `specs.size()` of `keyspaces` become those keyspaces of a new pool. Each gets a seat at every
// first member, so that all members write the same; placement then takes away what is too much.
void refound_pool(const Config& config, const std::vector<cluster::Spec>& specs,
                  std::span<runtime::RestoreConfig> keyspaces);

}  // namespace quorate::server
