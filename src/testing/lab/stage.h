// What `lab run` and `lab show` are asked for: a scenario by name, a protocol, a file of one's own, or a
// trace.
#pragma once

#include <string>

#include "lab/scenarios.h"
#include "sim/scenario.h"

namespace quorate::lab {

struct Wanted {
  std::string name;
  std::string text;  // of the scenario or the trace
  bool is_trace = false;
  std::string file = {};  // where it is from, if not built in
};

// Throws Refusal, with what there is.
[[nodiscard]] Wanted find_wanted(const std::string& what, Room room = Room::terminal);

struct Played {
  sim::Story story;
  std::string unmet;  // the first expectation that failed, with its line and the reason. The story ends there
};

// Throws Refusal where the scenario makes no sense, with lines and reasons.
[[nodiscard]] Played play(const Wanted& scenario, sim::Trace* trace = nullptr);

}  // namespace quorate::lab
