// The protocols under which a member may be a witness (docs/guide/far-apart.md).
#pragma once

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <vector>

#include "registry/registry.h"

namespace quorate::registry {

// The leader of these has the whole log, so a witness that is elected can bring its tail to the others.
[[nodiscard]] inline bool bears_witnesses(const Descriptor& protocol) {
  return protocol.family == Family::replicated_log && protocol.faults == FaultModel::crash;
}

[[nodiscard]] inline std::span<const Descriptor> witnessed() {
  static const std::vector<Descriptor> those = [] {
    std::vector<Descriptor> found;
    std::ranges::copy_if(served(), std::back_inserter(found), bears_witnesses);
    return found;
  }();
  return those;
}

[[nodiscard]] inline std::vector<std::string> witnessed_names() {
  std::vector<std::string> names;
  for (const Descriptor& each : witnessed()) names.emplace_back(each.name);
  return names;
}

}  // namespace quorate::registry
