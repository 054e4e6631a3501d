// How judges, explorers and fuzzers see a log that an agreement fills slot by slot (core/witness.h).
#pragma once

#include <memory>

#include "core/witness.h"
#include "replog/slots/instances.h"

namespace quorate::slots {

// `agreement` is how they see what decides within a slot; it outlives the result. `make` makes what decides.
[[nodiscard]] std::unique_ptr<const Witness> witness_over(const Witness& agreement, AgreementFactory make);

}  // namespace quorate::slots
