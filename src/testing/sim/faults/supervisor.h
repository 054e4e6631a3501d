// Stops machines and starts them again, as a service manager and an operator do. A process may end, or refuse
// to start, only for what its disk did. Only a FaultyDrive does such things.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/faults/plan.h"
#include "sim/faults/targets.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/options.h"

namespace quorate::sim {

[[nodiscard]] inline FaultyDrive& faulty_drive(Machine& machine) {
  return static_cast<FaultyDrive&>(machine.drive());
}

class Supervisor {
 public:
  Supervisor(Kernel& kernel, Plan& plan, Targets& targets, Rng& rng, std::optional<CrashPoint> crash)
      : kernel_(&kernel), plan_(&plan), targets_(&targets), rng_(&rng), crash_(crash) {}

  void start(Machine& machine);  // unless it is up, or not ready
  // It starts again after `down`.
  void stop(Machine& machine, Drive::Survival survival, const char* reason, Duration down);
  void lose(Machine& machine);  // for good
  void look();                  // after each step: at processes that have stopped themselves

  // When the faults are over.
  void read_all_states();
  void bring_all_back();

  void arm_crash();                   // once its machine is there
  void report(Result& result) const;  // refusals, losses, and what came of the crash point

 private:
  void look_after(Machine& machine);
  void refuses(Machine& machine, const std::string& why);
  void start_in(Duration wait, const Machine& machine);
  void cut_power_at(std::uint64_t operation);
  [[nodiscard]] Machine& crash_victim() const { return *kernel_->machines[crash_ ? crash_->node : 0]; }

  Kernel* kernel_;
  Plan* plan_;
  Targets* targets_;
  Rng* rng_;
  std::optional<CrashPoint> crash_;
  std::uint32_t cuts_ = 0;  // at the crash point
  std::optional<std::uint64_t> recovery_operations_;
  std::uint64_t refused_ = 0;
};

}  // namespace quorate::sim
