// The timers of a group that may sleep. While it sleeps they stand still. To its protocol that looks like a
// pause of the process, which is always safe: a lease goes by the clock, and runs out meanwhile.
#pragma once

#include <algorithm>
#include <map>

#include "node/io.h"

namespace quorate::node {

class Nap {
 public:
  Nap(Io& io, KeyspaceId group) : io_(&io), group_(group) {}

  void set(TimerId id, Instant at) {
    timers_[id] = {at, asleep_ ? at - io_->env().now : Duration()};
    if (!asleep_) io_->set_timer(group_, id, at);
  }
  void cancel(TimerId id) {
    timers_.erase(id);
    io_->cancel_timer(group_, id);
  }
  void fired(TimerId id) { timers_.erase(id); }
  [[nodiscard]] bool is_set(TimerId id) const { return timers_.contains(id); }

  [[nodiscard]] bool asleep() const { return asleep_; }
  [[nodiscard]] Duration slept() const { return io_->env().now - asleep_since_; }
  void sleep() {
    asleep_ = true;
    const Instant now = io_->env().now;
    asleep_since_ = now;
    for (auto& [id, timer] : timers_) {
      timer.left = timer.at - now;
      io_->cancel_timer(group_, id);
    }
  }
  // Each timer runs for the time that it had left, but for no longer than `most`.
  void wake(Duration most) {
    asleep_ = false;
    const Instant now = io_->env().now;
    for (auto& [id, timer] : timers_) {
      timer.at = std::max(timer.at, now + std::clamp(timer.left, Duration(), most));
      io_->set_timer(group_, id, timer.at);
    }
  }

 private:
  struct Timer {
    Instant at;
    Duration left{};  // while it stands still
  };

  Io* io_;
  KeyspaceId group_;
  std::map<TimerId, Timer> timers_;
  bool asleep_ = false;
  Instant asleep_since_;
};

}  // namespace quorate::node
