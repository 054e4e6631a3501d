// The adversary of Fischer, Lynch and Paterson ("Impossibility of Distributed Consensus with One Faulty
// Process", 1985), against the real code of a protocol. It orders all messages and the time of each node, and
// delays nothing for ever: again and again the oldest step must be taken. Before that it looks for others to
// take first, such that afterwards two outcomes are still possible.
//
// It sees everything but the coins to come.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "core/standalone.h"
#include "sim/arena/setup.h"
#include "sim/trace/trace.h"

namespace quorate::sim::arena {

struct Siege {
  std::uint64_t steps = 0;         // messages that arrived, timers that fired
  std::uint64_t open = 0;          // times that it was left with two possible outcomes, from the beginning on
  std::uint64_t longest_wait = 0;  // of a step, in steps
  std::uint64_t restarts = 0;      // of nodes, where the protocol wants all to return
  std::string decided;             // empty: nothing
  std::uint64_t hash = 0;
};

// Until somebody decides, or for so many steps. An error for a protocol that it can not look ahead in.
[[nodiscard]] std::expected<Siege, std::string> besiege(const Standalone& protocol, const Setup& setup,
                                                        std::uint64_t most_steps, Trace* trace = nullptr);

}  // namespace quorate::sim::arena
