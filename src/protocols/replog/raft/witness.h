// How judges, explorers and fuzzers see Raft (core/witness.h).
#pragma once

#include "core/witness.h"

namespace quorate::raft {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::raft
