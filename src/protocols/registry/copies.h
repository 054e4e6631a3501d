// Copies of protocols that run, for who looks ahead: what would come of it if this message arrived next?
#pragma once

#include <memory>

#include "core/standalone.h"

namespace quorate::registry {

// Null for a protocol that nobody has looked ahead in yet. A copy numbers its tickets anew: it is for a host
// whose disk is never late.
[[nodiscard]] std::unique_ptr<agreement::Protocol> copy_of(const Standalone& protocol,
                                                           const agreement::Protocol& running);
[[nodiscard]] std::unique_ptr<atomic_commit::Protocol> copy_of(const Standalone& protocol,
                                                               const atomic_commit::Protocol& running);

}  // namespace quorate::registry
