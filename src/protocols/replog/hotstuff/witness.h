// What an honest replica of HotStuff is bound to, in the terms that all protocols share.
#pragma once

#include "core/witness.h"

namespace quorate::hotstuff {

[[nodiscard]] const Witness& witness();

}  // namespace quorate::hotstuff
