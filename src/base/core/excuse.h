// A host's word to a replicated log that a silence has a known cause: a member is busy with large requests
// (docs/adr/0017-a-busy-member-says-so.md). The protocol then waits longer before it suspects a member or its
// own disk. Only progress rests on that: no promise, lease or vote may look at it.
#pragma once

#include "core/ids.h"
#include "core/time.h"

namespace quorate {

class Excuse {
 public:
  // The host fires this timer, which nobody has set, right before each timer that is due meanwhile. Only a
  // protocol whose Abilities say so gets it.
  static constexpr TimerId timer{(1ULL << 56U) - 1};
  static constexpr Duration longest = 5s;  // silence that is excused

  void told(Instant now) { told_ = now; }
  // Whether what has been waited for since then is to be waited for further. `lasts`: for a protocol that
  // also judges between its timers.
  [[nodiscard]] bool covers(Instant since, Instant now, Duration lasts = {}) const {
    return now <= told_ + lasts && now < since + longest;
  }

 private:
  Instant told_ = Instant::min();
};

}  // namespace quorate
