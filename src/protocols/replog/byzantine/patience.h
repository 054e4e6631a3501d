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
  void lengthen() {
    limit_ = std::min(2 * limit_, longest * shortest_);
    served_ = false;
  }
  void served() { served_ = true; }
  // At each tick. The limit halves when the leader has served for a while in far less. If it fell at once, a
  // cluster that is short of CPU would get one request through in each view. It halves in the end anyhow, or
  // a slow liar would keep a long one.
  void relax(Instant now) {
    if (!served_ || limit_ == shortest_) tried_since_ = now;
    if (tried_since_ == now || waited(now) > limit_ / 4) quick_since_ = now;
    if (now - quick_since_ < 2 * limit_ && now - tried_since_ < 32 * limit_) return;
    limit_ = std::max(limit_ / 2, shortest_);
    tried_since_ = quick_since_ = now;
  }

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
  bool served_ = false;  // since the limit grew
  Instant tried_since_;
  Instant quick_since_;
};

}  // namespace quorate::byzantine
