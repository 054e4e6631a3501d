// A member of a Byzantine protocol logs a request only when it has executed it. Before that, the request is
// in the records of its votes, and another member may have acknowledged it to a client already.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "core/descriptor.h"
#include "core/entry.h"

namespace quorate::registry {

// Returns the entries that would follow `log` if what the members have voted for were executed, in the form
// that the protocol's own log has. `votes` has the records of each member of the same generation.
[[nodiscard]] std::vector<Entry> voted_tail(const Descriptor& protocol, const Recovered& log,
                                            std::span<const std::map<RecordKey, Bytes>> votes);

}  // namespace quorate::registry
