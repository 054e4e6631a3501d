// A run's trace as a sequence diagram that can be taken in at a glance.
#pragma once

#include <cstddef>
#include <string>

#include "sim/kernel/clock.h"
#include "sim/theatre/story.h"

namespace quorate::sim {

inline constexpr std::size_t rows_of_a_diagram = 40;

// Its first so many happenings, or the last ones before a violation; without heartbeats, receipts and what is
// only said again. What came before `from` is left out.
[[nodiscard]] Story story_of(const std::string& trace, std::size_t most, Moment from = {});

}  // namespace quorate::sim
