// Begins and ends the planned faults of a run, on the machines and the network of its kernel.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/faults/machine_faults.h"
#include "sim/faults/network_faults.h"

namespace quorate::sim {

class Injector {
 public:
  Injector(Kernel& kernel, Plan& plan, Targets& targets, Supervisor& supervisor, Rng& rng)
      : kernel_(&kernel),
        plan_(&plan),
        targets_(&targets),
        supervisor_(&supervisor),
        network_(kernel, plan, targets, rng),
        machines_(kernel, plan, targets, supervisor) {}

  void dispatch(Event&& event);  // one of a fault, or of a machine
  void heal();                   // all of them end, and every machine that is not gone comes back

 private:
  void begin(std::uint32_t number);
  void end(std::uint32_t number);
  void insist(std::uint32_t number);
  void insist_in(Duration wait, std::uint32_t number);

  Kernel* kernel_;
  Plan* plan_;
  Targets* targets_;
  Supervisor* supervisor_;
  NetworkFaults network_;
  MachineFaults machines_;
};

}  // namespace quorate::sim
