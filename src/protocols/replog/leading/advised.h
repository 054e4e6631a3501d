// What leaders and followers of all protocols do alike with a host's advice.
#pragma once

#include <algorithm>

#include "core/advice.h"
#include "core/replicated_log.h"

namespace quorate::leading {

// The election time-out never goes below the configured one, and leases keep that length. So a follower's
// promise lasts at least as long as its leader counts on, whatever each of them was advised.
// Gives by how much the time-out has grown: a wait that is under way is to last so much longer.
inline Duration heed(replicated_log::Settings& settings, const Advice& advice) {
  const Duration before = settings.election_timeout;
  if (settings.lease == Duration()) settings.lease = before;
  if (advice.patience > Duration()) settings.election_timeout = std::max(advice.patience, settings.lease);
  if (advice.heartbeat > Duration()) settings.heartbeat = advice.heartbeat;
  if (advice.round_trip > Duration()) settings.round_trip = advice.round_trip;
  if (advice.batch_bytes != 0) settings.max_batch_bytes = advice.batch_bytes;
  settings.leases_from = std::max(settings.leases_from, advice.leases_from);
  return std::max(settings.election_timeout - before, Duration());
}

}  // namespace quorate::leading
