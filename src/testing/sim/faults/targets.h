// What faults must know of the workload that they strike.
#pragma once

#include <cstdint>
#include <stdexcept>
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
    bool few_crash = false;      // a `crash` strikes only a victim
  };
  [[nodiscard]] virtual Bounds bounds() const = 0;
  [[nodiscard]] virtual Machine* any_victim(Rng& rng) = 0;  // whose data may be destroyed; null if none
  [[nodiscard]] virtual bool spares(std::uint32_t /*slot*/) const {
    return false;
  }  // none of its links is cut
  // True if the workload chooses the very moment of a `crash` or `stop`. Then it calls the supervisor itself.
  [[nodiscard]] virtual bool dooms(std::uint32_t /*number*/, Machine& /*machine*/) { return false; }

  // Only workloads with keyspaces have the faults that ask for these.
  [[nodiscard]] virtual bool follows(const Machine& /*machine*/) const {
    return false;
  }  // a leader elsewhere
  [[nodiscard]] virtual std::string draw_state(Machine& /*machine*/, const Fault& /*fault*/) { return {}; }
  virtual void set_release(const Machine& /*machine*/, bool /*newer*/) {}  // that its next process runs
  virtual void fail(const char* property, std::string what) {
    throw std::logic_error(property + (": " + what));
  }

  // The kinds that aim at members and leaders are done by the workload: see aims_at_members().
  virtual void begin(std::uint32_t /*number*/, Rng& /*rng*/) {}
  virtual void go_on(std::uint32_t number, std::uint32_t slot) = 0;  // see Plan::go_on
  virtual void end(std::uint32_t /*number*/) {}
  virtual void over() = 0;  // all have ended, and none begins any more
};

}  // namespace quorate::sim
