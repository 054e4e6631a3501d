// What the network does wrong: to every frame, or on some links.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/faults/plan.h"
#include "sim/faults/targets.h"

namespace quorate::sim {

class NetworkFaults {
 public:
  NetworkFaults(Kernel& kernel, Plan& plan, const Targets& targets, Rng& rng)
      : kernel_(&kernel), plan_(&plan), targets_(&targets), rng_(&rng) {}

  void begin(std::uint32_t number, Rng& rng);
  void end(std::uint32_t number);
  void flap(std::uint32_t number);

 private:
  using Links = std::vector<std::pair<std::uint32_t, std::uint32_t>>;  // from, to
  struct Cut {
    Links links;  // in order
    bool now = false;
  };

  bool set_conditions(std::uint32_t number, bool on);  // false if it is a fault of links
  [[nodiscard]] Links draw_links(FaultKind kind, Rng& rng) const;
  [[nodiscard]] bool draw_follower(Rng& rng, std::uint32_t& slot) const;
  void set_cut(std::uint32_t number, bool on);

  Kernel* kernel_;
  Plan* plan_;
  const Targets* targets_;
  Rng* rng_;
  std::map<std::uint32_t, Cut> cuts_;  // of the faults that have begun
};

}  // namespace quorate::sim
