// One store from the stores of a ring's surviving members, for a recovery or a backup without the ring.
#pragma once

#include "recovery/hooks.h"

namespace quorate::eventual {

[[nodiscard]] std::expected<recovery::Findings, std::string> merge_copies(
    std::span<const recovery::StateCopy> copies, storage::Engine& into);

}  // namespace quorate::eventual
