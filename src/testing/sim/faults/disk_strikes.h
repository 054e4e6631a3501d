// What a planned fault does to a disk, at an access or at rest.
#pragma once

#include <cstdint>

#include "sim/faults/supervisor.h"

namespace quorate::sim {

class DiskStrikes {
 public:
  DiskStrikes(Plan& plan, Targets& targets, Supervisor& supervisor)
      : plan_(&plan), targets_(&targets), supervisor_(&supervisor) {}

  // Where its process must end for it, that is back after `down`.
  void strike(std::uint32_t number, Machine& machine, Duration down, Rng& rng);

 private:
  void damage_at_rest(std::uint32_t number, Machine& machine, Duration down, Rng& rng);

  Plan* plan_;
  Targets* targets_;
  Supervisor* supervisor_;
};

}  // namespace quorate::sim
