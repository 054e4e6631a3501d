// What faults must know of the workload that they strike.
#pragma once

#include <cstdint>
#include <string>

#include "sim/faults/faults.h"
#include "sim/kernel/machine.h"

namespace quorate::sim {

class Targets {
 public:
  Targets() = default;
  Targets(const Targets&) = delete;
  Targets& operator=(const Targets&) = delete;
  virtual ~Targets() = default;

  struct Bounds {
    std::int64_t drift_ppm = 0;  // clocks may run so much fast or slow
    bool rots_states = true;     // rows may become unreadable under a process: nobody else reads them
    bool sure_damage = false;    // damage always meets what was written
  };
  [[nodiscard]] virtual Bounds bounds() const = 0;
  [[nodiscard]] virtual Machine* any_victim(Rng& rng) = 0;  // whose data may be destroyed; null if none
  [[nodiscard]] virtual bool follows(const Machine& machine) const = 0;  // a leader on another machine
  [[nodiscard]] virtual std::string draw_state(Machine& machine, const Fault& fault) = 0;  // of its drive
  virtual void set_release(const Machine& machine, bool newer) = 0;  // that its next process runs
  virtual void fail(const char* property, std::string what) = 0;

  // The kinds that aim at members and leaders are done by the workload: see aims_at_members().
  virtual void begin(std::uint32_t number, Rng& rng) = 0;
  virtual void go_on(std::uint32_t number, std::uint32_t slot) = 0;  // see Plan::go_on
  virtual void end(std::uint32_t number) = 0;
  virtual void over() = 0;  // all have ended, and none begins any more
};

}  // namespace quorate::sim
