// Whether the rows of a state are those its digest was kept for. The digest is kept with every write, from
// what is written; reading everything finds what is missing, or has changed on its own since.
#pragma once

#include <memory>

#include "storage/inspection.h"

namespace quorate::models::etcd {

// Of a state as it stands behind a batch.
[[nodiscard]] std::unique_ptr<storage::Inspection> begin_inspection();

// Makes a whole state of what is left of one: its live records, leases, nodes and alarms. History begins
// anew, as behind a compaction.
void salvage(storage::Engine& engine);

}  // namespace quorate::models::etcd
