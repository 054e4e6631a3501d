// The sessions of a state as its engine holds them.
#pragma once

#include "replica/sessions.h"
#include "storage/engine.h"

namespace quorate::replica {

[[nodiscard]] Sessions read_sessions(const storage::Reader& engine);

}  // namespace quorate::replica
