#include "sim/arena/shrink.h"

#include <utility>

#include "sim/arena/run.h"

namespace quorate::sim::arena {

Setup shrink(const Standalone& protocol, Setup setup) {
  const std::string property = run_seed(protocol, setup).property;
  if (property.empty()) return setup;
  const auto accept = [&](Setup candidate) {
    if (run_seed(protocol, candidate).property != property) return false;
    setup = std::move(candidate);
    return true;
  };
  for (const FaultKind harm : known_faults().kinds()) {
    Setup candidate = setup;
    candidate.harms.remove(harm);
    if (candidate.harms != setup.harms) accept(std::move(candidate));
  }
  for (auto nodes = static_cast<std::uint32_t>(protocol.nodes_for(1)); nodes < 6; ++nodes) {
    Setup candidate = setup;
    candidate.nodes = nodes;
    if (setup.nodes == nodes || accept(std::move(candidate))) break;
  }
  return setup;
}

}  // namespace quorate::sim::arena
