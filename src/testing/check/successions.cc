#include "check/successions.h"

#include <algorithm>

namespace quorate::check {

std::optional<std::string> Successions::begun(NodeId origin, std::string protocol) {
  generations_.push_back({origin, std::move(protocol)});
  return explain(generations_.back());
}

std::size_t Successions::asked(NodeId at, std::string protocol) {
  asked_.push_back({{at, std::move(protocol)}, generations_.size() - 1});
  return asked_.size() - 1;
}

std::optional<std::string> Successions::done(std::size_t number, std::uint64_t generation) const {
  const Asked& asked = asked_[number];
  const std::string told = "node " + to_string(asked.change.node) + " tells a change to " +
                           asked.change.protocol + " as done in generation " + std::to_string(generation);
  if (generation >= generations_.size()) return told + ", which has not begun";
  if (generation < asked.in) return told + ", which was over before the request";
  const std::string& runs = generations_[generation].protocol;
  if (runs != asked.change.protocol) return told + ", which runs " + runs;
  return std::nullopt;
}

std::optional<std::string> Successions::refused(std::size_t number) {
  asked_[number].refused = true;
  return explain(asked_[number].change);
}

// Equal requests can not be told apart in the log, so they are counted.
std::optional<std::string> Successions::explain(const Change& change) const {
  std::ptrdiff_t made = 0;
  for (std::size_t generation = 1; generation < generations_.size(); ++generation) {
    if (generations_[generation] != change) continue;
    const auto may_cause = [&](const Asked& asked) {
      return asked.change == change && asked.in < generation && !asked.refused;
    };
    if (++made <= std::ranges::count_if(asked_, may_cause)) continue;
    return "node " + to_string(change.node) + " begins generation " + std::to_string(generation) + " with " +
           change.protocol + ", and each request for that was refused or is used up";
  }
  return std::nullopt;
}

}  // namespace quorate::check
