// From measured links to time-outs, after Dynatune (arXiv 2507.15154): the time-out by the mean and the
// spread of round trips, and the heartbeats by the loss.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/replicated_log.h"

namespace quorate::replica {

struct Way {  // to another member
  Duration least{};
  Duration typical{};
  Duration suspicious{};   // a round trip that a living member hardly ever takes (core/accrual.h)
  Duration disk{};         // the slower of both
  std::uint32_t lost = 0;  // of a thousand round trips
  bool votes = true;
  bool carries = true;  // now
};

struct Surroundings {
  std::vector<Way> ways;
  std::size_t to_elect = 0;  // other voters that it takes
  bool leads = false;
  std::optional<Way> to_leader = {};
  Duration leaders_heartbeat{};
};

struct Tempo {
  Duration round_trip{};
  Duration heartbeat{};
  Duration patience{};
  Duration gather{};  // a leader proposes no more often than this
};

// `least` are the configured settings: no time-out is shorter.
[[nodiscard]] Tempo tempo_of(const Surroundings& around, const replicated_log::Settings& least,
                             Duration longest_patience);

}  // namespace quorate::replica
