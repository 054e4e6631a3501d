// Tells how often something committed was still not applied a while later: a node that is too slow.
#pragma once

#include <cstdint>
#include <optional>

#include "core/time.h"

namespace quorate::replica {

class Backlog {
 public:
  void watch(Instant now, bool something_waits) {
    if (since_ && now - *since_ >= 100ms) {
      ++slow_;
      since_ = now;
    }
    if (!something_waits) return since_.reset();
    if (!since_) since_ = now;
  }
  [[nodiscard]] std::uint64_t slow() const { return slow_; }

 private:
  std::optional<Instant> since_;  // not all was applied since then, or since it was counted
  std::uint64_t slow_ = 0;
};

}  // namespace quorate::replica
