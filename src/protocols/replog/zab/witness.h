// How those see ZAB who judge, explore and test all protocols alike.
#pragma once

#include "core/witness.h"

namespace quorate::zab {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::zab
