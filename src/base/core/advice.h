// What a host that measures its links tells a replicated log (docs/adr/0029-time-outs-follow-soundings.md).
// Each advice takes the place of the one before it.
#pragma once

#include <cstddef>

#include "core/ids.h"
#include "core/time.h"

namespace quorate {

struct Advice {
  // Only progress rests on these. Zero leaves one as it is.
  Duration round_trip{};
  Duration heartbeat{};
  Duration patience{};  // the election time-out. The configured one stays the least, and the length of leases
  std::size_t batch_bytes = 0;
  // A follower that misses its leader stands so long after its patience has ended. Zero: the protocol draws.
  Duration turn{};

  // A round that was sent before this moment gives no lease. The moment never goes back.
  Instant leases_from = Instant::min();
  // No lease of this leader, in this epoch, rests on anything that this node has answered so far. So its
  // promise to that leader is over.
  NodeId gone = {};
  Epoch gone_epoch = {};
  bool stand = false;  // for election, now, unless a promise or an election under way forbids it
};

}  // namespace quorate
