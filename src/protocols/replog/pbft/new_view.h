// What a new view begins with: O in OSDI'99 §4.4. It follows from the view changes alone, so that every
// replica recomputes it, and a new primary has no say in it.
#pragma once

#include <cstdint>
#include <vector>

#include "replog/pbft/messages.h"

namespace quorate::pbft {

struct Opening {
  Proof base;             // the latest stable checkpoint that anybody can prove
  std::vector<Run> runs;  // behind it, to be agreed on in this view
};
// `interval`: that of checkpoints, over which no run goes.
[[nodiscard]] Opening what_follows(const NewView& view, std::uint64_t interval);

// What fills a gap: nothing is executed there.
[[nodiscard]] Bytes null_value(Epoch view);

// The last slot of the checkpoint interval that this one is in.
[[nodiscard]] constexpr Index block_end(Index slot, std::uint64_t interval) {
  return Index((slot.value + interval - 1) / interval * interval);
}

}  // namespace quorate::pbft
