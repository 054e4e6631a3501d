// Schedules told step by step: text files with commands and, below each, what happened, as the golden trace.
// docs/guide/scenarios.md describes the commands.
//
// A command's output follows it behind a line "----". A failed expectation stands in the output as "FAILED
// ...", which no golden trace may hold.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/theatre/story.h"
#include "sim/trace/trace.h"

namespace quorate::sim {

struct ScenarioResult {
  std::string text;                   // the scenario with the outputs that this run gave
  std::vector<std::string> mistakes;  // "line 7: why": an expectation failed, or a command is not understood
  [[nodiscard]] bool failed() const { return !mistakes.empty(); }
  Story story;  // what is shown of it
};

// Runs the commands of `text`; outputs in it are ignored. `trace`, if given, is told all that happens.
[[nodiscard]] ScenarioResult run_scenario(std::string_view text, Trace* trace = nullptr);

}  // namespace quorate::sim
