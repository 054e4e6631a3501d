// Explores everything a protocol can do within bounds: see README.md.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "explore/bounds.h"

namespace quorate::explore {

struct Explored {
  std::string_view name;  // the protocol's
  Report (*run)(const Bounds& bounds);
};

// Those whose folder says how (quorate_explored() in its CMakeLists.txt).
[[nodiscard]] std::span<const Explored> all();
[[nodiscard]] const Explored* find(std::string_view protocol);  // none: it can not be explored

// The trace, if something is violated, and the line that sums up; `seconds` is what it took.
[[nodiscard]] std::string text(std::string_view protocol, const Report& report, double seconds);

}  // namespace quorate::explore
