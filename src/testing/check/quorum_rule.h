// How many voters a write and an election need. Judges count by this, and never by the protocol's own code.
#pragma once

#include <algorithm>
#include <cstddef>

#include "quorum/quorum.h"

namespace quorate::check {

struct QuorumRule {
  std::size_t write = 0;  // Descriptor::write_quorum

  [[nodiscard]] bool flexible() const { return write != 0; }
  [[nodiscard]] std::size_t to_write(std::size_t voters) const {
    return flexible() ? std::min(write, quorum::majority(voters)) : quorum::majority(voters);
  }
  [[nodiscard]] std::size_t to_elect(std::size_t voters) const {
    return std::max(quorum::majority(voters), voters + 1 - to_write(voters));
  }
  // So many voters may be lost for good.
  [[nodiscard]] std::size_t spare(std::size_t voters) const { return voters - to_elect(voters); }
};

}  // namespace quorate::check
