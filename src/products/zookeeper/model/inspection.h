// Whether the rows of a state are those its digest was kept for: reading everything finds what is missing, or
// has changed on its own since.
#pragma once

#include <memory>

#include "storage/inspection.h"

namespace quorate::models::znode {

// Of a state as it stands behind a batch.
[[nodiscard]] std::unique_ptr<storage::Inspection> begin_inspection();

}  // namespace quorate::models::znode
