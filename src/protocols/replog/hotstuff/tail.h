// For the recovery of a cluster that has lost its quorum: see registry/tails.h.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "core/entry.h"

namespace quorate::hotstuff {

[[nodiscard]] std::vector<Entry> voted_tail(const Recovered& log,
                                            std::span<const std::map<RecordKey, Bytes>> votes);

}  // namespace quorate::hotstuff
