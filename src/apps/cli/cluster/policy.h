// `quorate node policy`: shows and changes who may be a node of the pool.
#pragma once

#include "command/command.h"

namespace quorate::cli {

void add_policy_verb(Command& command);

}  // namespace quorate::cli
