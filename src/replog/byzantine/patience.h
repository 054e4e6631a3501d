// How long a replica waits for its leader (Castro, Liskov, OSDI'99 §4.4, §4.5.2). The timer runs for the
// oldest request, so a leader gains no time by serving other requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/time.h"

namespace quorate::byzantine {

class Patience {
 public:
  explicit Patience(Duration shortest) : shortest_(shortest), limit_(shortest) {}

  // `debt` names what the leader has owed longest; 0 is nothing. A new debt restarts the timer.
  void await(std::uint64_t debt, Instant now) {
    if (std::exchange(debt_, debt) != debt) restart(now);
  }
  void restart(Instant now) { since_ = now; }
  void lengthen() { limit_ = std::min(2 * limit_, longest * shortest_); }
  void served() { limit_ = shortest_; }

  [[nodiscard]] bool waits() const { return debt_ != 0; }
  [[nodiscard]] Duration waited(Instant now) const { return waits() ? now - since_ : Duration(0); }
  [[nodiscard]] Duration limit() const { return limit_; }
  // A replica that lags waits longer, because the delay is probably its own.
  [[nodiscard]] bool over(Instant now, bool lags) const {
    return waits() && waited(now) >= limit_ * (lags ? 5 : 1);
  }

 private:
  static constexpr int longest = 64;

  Duration shortest_;
  Duration limit_;
  std::uint64_t debt_ = 0;
  Instant since_;
};

}  // namespace quorate::byzantine
