// A hybrid logical clock (Kulkarni, Demirbas, Madappa, Avva, Leone, 2014), in microseconds of Unix time. It
// is never further ahead of this node's own clock than `drift`, so a wrong clock drags no other along.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/time.h"

namespace quorate::eventual {

class HybridClock {
 public:
  explicit HybridClock(Duration drift) : drift_(static_cast<std::uint64_t>(drift / 1us)) {}

  [[nodiscard]] std::uint64_t last() const { return last_; }
  std::uint64_t tick(std::uint64_t own) { return last_ = std::clamp(last_ + 1, own, own + drift_); }
  void see(std::uint64_t theirs, std::uint64_t own) {
    if (theirs <= own + drift_) last_ = std::max(last_, theirs);
  }

 private:
  std::uint64_t drift_;
  std::uint64_t last_ = 0;
};

}  // namespace quorate::eventual
