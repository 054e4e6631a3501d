// What happens to one machine: to its process, its clock, its power, and (disk_strikes.h) its disk.
#pragma once

#include <cstdint>

#include "sim/faults/disk_strikes.h"

namespace quorate::sim {

class MachineFaults {
 public:
  MachineFaults(Kernel& kernel, Plan& plan, Targets& targets, Supervisor& supervisor)
      : kernel_(&kernel),
        plan_(&plan),
        targets_(&targets),
        supervisor_(&supervisor),
        disks_(plan, targets, supervisor) {}

  void begin(std::uint32_t number, Rng& rng);
  void end(std::uint32_t number);

 private:
  [[nodiscard]] Machine* any_that_runs(Rng& rng) const;
  void strike(std::uint32_t number, Machine& machine, Duration lasts, Rng& rng);
  void restart_all(std::uint32_t number, Rng& rng);
  void slow_down(std::uint32_t number, bool on);
  void change_release(Machine& machine, bool newer, Rng& rng);

  Kernel* kernel_;
  Plan* plan_;
  Targets* targets_;
  Supervisor* supervisor_;
  DiskStrikes disks_;
};

}  // namespace quorate::sim
