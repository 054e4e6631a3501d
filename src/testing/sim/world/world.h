// One run of keyspaces on the kernel. A safety phase with faults, then all is healed, every member must serve
// again, and the books are checked.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/faults/injector.h"
#include "sim/judges/skeptic.h"
#include "sim/options.h"
#include "sim/world/aims.h"
#include "sim/world/recovery.h"

namespace quorate::sim {

class World {
 public:
  World(const Options& options, const WorkloadModel& model, std::uint64_t seed, Trace* trace);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  Result run();

 private:
  void found_cluster();
  void step();
  void dispatch(Event&& event);
  void heal();
  [[nodiscard]] std::optional<Verdict::Failure> failure() const;
  [[nodiscard]] Result result() const;

  RunState run_;
  Victims victims_;
  ByzantineLimits limits_{run_, victims_};
  Operators operators_{run_, supervisor_, victims_, limits_};
  Aims aims_{run_, supervisor_, operators_, victims_};
  Supervisor supervisor_{run_.kernel, run_.plan, aims_, run_.rng, run_.options.crash};
  Injector injector_{run_.kernel, run_.plan, aims_, supervisor_, run_.rng};
  Skeptic skeptic_{run_.stage, aims_, Rng(~run_.seed)};
  Recovery recovery_{run_, operators_, limits_};
  std::uint64_t events_ = 0;
  std::uint32_t leader_ = 0;  // at the end of the faults
};

}  // namespace quorate::sim
