// Runs a Byzantine protocol where a replica expects a replicated log.
#pragma once

#include <cstdint>
#include <memory>

#include "core/byzantine_log.h"
#include "core/replicated_log.h"
#include "replica/host.h"

namespace quorate::replica {

enum class Part : std::uint8_t {  // that a member takes
  whole,
  bare,  // byzantine_log::Settings::bare
  none,
};

// Committed entries come out as `signed_entry` or `signed_checkpoint` (council.h). A Restore tells that the
// protocol waits for a state of at least that index. A node that is no member runs no protocol.
[[nodiscard]] std::unique_ptr<replicated_log::Protocol> adapt(const byzantine_log::Factory& make,
                                                              const replicated_log::Settings& settings,
                                                              const Signing& signing, Recovered recovered,
                                                              Part part = Part::whole);

}  // namespace quorate::replica
