// How judges, explorers and fuzzers see Multi-Paxos (core/witness.h).
#pragma once

#include "core/witness.h"

namespace quorate::multi_paxos {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::multi_paxos
