#pragma once

#include <chrono>

#include "client/endpoint.h"
#include "proof/audit.h"

namespace quorate::cli {

// GET below /log/ of a server that may lie: each answer is bounded in size and time.
[[nodiscard]] proof::Fetch log_at(client::Endpoint endpoint, std::chrono::nanoseconds patience);

}  // namespace quorate::cli
