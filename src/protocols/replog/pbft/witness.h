// What an honest replica of PBFT is bound to, in the terms that all protocols share.
#pragma once

#include "core/witness.h"

namespace quorate::pbft {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::pbft
