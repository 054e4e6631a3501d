// How judges, explorers and fuzzers see Basic Paxos (core/witness.h). Slots are none: it agrees on one value.
#pragma once

#include "core/witness.h"

namespace quorate::paxos {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::paxos
