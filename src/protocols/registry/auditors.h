// The auditor of a protocol, for the simulator.
#pragma once

#include <memory>

#include "core/auditor.h"
#include "core/standalone.h"

namespace quorate::registry {

// Null if the protocol has none. `settings` are those of any replica.
[[nodiscard]] std::unique_ptr<byzantine_log::Auditor> auditor_of(const Standalone& protocol,
                                                                 const byzantine_log::Settings& settings,
                                                                 std::size_t traitors);

}  // namespace quorate::registry
