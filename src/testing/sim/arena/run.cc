#include "sim/arena/run.h"

#include <algorithm>
#include <array>

namespace quorate::sim::arena {

FaultSet borne_by(const Standalone& protocol) {
  FaultSet harms = known_faults();
  const Assumptions& assumes = protocol.assumes;
  if (!assumes.recovery) harms.remove(FaultKind::crash);
  if (assumes.all_return) harms.remove(FaultKind::stop);
  if (assumes.every_message || assumes.synchronous) {
    harms.remove(FaultKind::loss);
    harms.remove(FaultKind::partition);
    harms.remove(FaultKind::one_way);
    harms.remove(FaultKind::cut);
    harms.remove(FaultKind::partial);
    harms.remove(FaultKind::flapping);
  }
  if (assumes.synchronous) {
    harms.remove(FaultKind::delay);
    harms.remove(FaultKind::pause);
    harms.remove(FaultKind::slow_disk);
    harms.remove(FaultKind::straggler);
    harms.remove(FaultKind::stall);
  }
  return harms;
}

std::uint32_t most_faulty(const Standalone& protocol, std::uint32_t nodes) {
  std::uint32_t faulty = 0;
  while (faulty < nodes && protocol.nodes_for(faulty + 1) <= nodes) ++faulty;
  return faulty;
}

Outcome run_seed(const Standalone& protocol, Setup setup, Trace* trace) {
  Rng draws(setup.seed ^ 0x617265'6e61ULL);  // apart from those of the run
  if (setup.nodes == 0) {
    const auto least = static_cast<std::uint32_t>(protocol.nodes_for(1));
    setup.nodes = static_cast<std::uint32_t>(draws.between(least, std::max<std::uint64_t>(least + 3, 5)));
  }
  if (setup.expected == 0) setup.expected = most_faulty(protocol, setup.nodes);
  if (setup.faulty == 0) {
    setup.faulty = setup.expected;
    if (protocol.assumes.traitors)
      setup.traitors = static_cast<std::uint32_t>(draws.between(0, setup.faulty));
  }
  setup.traitors = std::min(setup.traitors, setup.faulty);
  static constexpr std::array<Outcome (*)(const Standalone&, const Setup&, Trace*),
                              std::variant_size_v<Standalone::Factory>>
      families{run_agreement, run_atomic_commit, run_dissemination, run_chain, run_byzantine_log};
  if (protocol.tells_members) return run_membership(protocol, setup, trace);
  return families[protocol.make.index()](protocol, setup, trace);
}

}  // namespace quorate::sim::arena
