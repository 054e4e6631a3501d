// What agreement among nodes that may lie costs: messages and their delays, counted on the real code. All
// nodes take their steps together: a message arrives one step after it was sent, and nothing is lost or late.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/standalone.h"

namespace quorate::sim::arena {

struct Costs {
  std::uint64_t messages = 0;                    // between replicas, until nothing more is sent
  std::uint64_t delays = 0;                      // until a client has f + 1 answers, its request counted in
  std::map<std::string, std::uint64_t> of_kind;  // the same messages, by their names
  std::uint64_t signatures = 0;                  // made by all replicas together, the requests' included
  std::uint64_t verifications = 0;
};

// Of one command, where a leader serves.
[[nodiscard]] Costs costs_of_a_command(const Standalone& protocol, std::uint32_t nodes);

// Of so many commands together, of which `per_step` are asked for in each step.
[[nodiscard]] Costs costs_under_load(const Standalone& protocol, std::uint32_t nodes, std::uint32_t commands,
                                     std::uint32_t per_step);

// Of a hundred heartbeats without a command, with one replica down.
[[nodiscard]] Costs costs_of_idling(const Standalone& protocol, std::uint32_t nodes);

// The same where the leader has stopped: of the change, and of the command that waited for it. Delays are
// counted from the moment at which the others have waited long enough.
[[nodiscard]] Costs costs_of_a_new_leader(const Standalone& protocol, std::uint32_t nodes);

}  // namespace quorate::sim::arena
