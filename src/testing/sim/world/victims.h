// The same few nodes suffer all the damage of a run, so that a quorum keeps intact copies.
#pragma once

#include <cstdint>

#include "sim/world/run_state.h"

namespace quorate::sim {

class Victims {
 public:
  // Up to `spare` of the founders.
  void draw(Rng& rng, std::uint32_t founders, std::size_t spare) {
    for (; spare != 0; --spare) slots_ |= 1U << rng.below(founders);
  }
  // Instead: most of the founders, or all nodes there will ever be.
  void draw_most(Rng rng, std::uint32_t founders) {
    slots_ = ~std::uint32_t{0};
    if (rng.chance(0.5)) return;
    for (std::uint64_t spared = rng.below((founders + 1) / 2); spared != 0; --spared)
      slots_ &= ~(1U << rng.below(founders));
  }

  [[nodiscard]] bool has(NodeId id) const { return slot_of(id) < 32 && (slots_ >> slot_of(id) & 1U) != 0; }
  [[nodiscard]] Node* any(const RunState& run, Rng& rng) const {  // that is not gone; null if there is none
    Node* chosen = nullptr;
    std::uint32_t seen = 0;
    for (const auto& node : run.nodes) {
      if (has(node->id()) && !node->gone() && rng.below(++seen) == 0) chosen = node.get();
    }
    return chosen;
  }

 private:
  std::uint32_t slots_ = 0;  // a bit each
};

}  // namespace quorate::sim
