// The planned faults of a run, and how far each has come. A fault is told by its number in the plan.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/faults/coverage.h"
#include "sim/faults/faults.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim {

class Plan {
 public:
  static constexpr std::uint32_t nobody = UINT32_MAX;  // an event of no machine

  // `second_forms`: some kinds of fault may take another form (README.md).
  Plan(Kernel& kernel, bool second_forms) : kernel_(&kernel), second_forms_(second_forms) {}

  // Each begins and ends by an event. With `keep`, only those do.
  void lay(std::vector<Fault> faults, const std::optional<std::vector<std::uint32_t>>& keep);
  [[nodiscard]] const std::vector<Fault>& faults() const { return faults_; }
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(faults_.size()); }
  [[nodiscard]] const Fault& operator[](std::uint32_t number) const { return faults_[number]; }
  void close() { over_ = true; }  // nothing begins any more
  [[nodiscard]] bool over() const { return over_; }

  struct Course {
    bool begun = false;
    Machine* machine = nullptr;  // that it has struck
    bool everywhere = false;     // and all others with it
    std::uint32_t tries = 0;
  };
  [[nodiscard]] Course& course(std::uint32_t number) { return courses_[number]; }
  [[nodiscard]] Rng draws_of(std::uint32_t number) const;
  [[nodiscard]] bool varies(std::uint32_t number, double chance) const;           // it takes its second form
  void go_on(Duration after, std::uint32_t number, std::uint32_t slot = nobody);  // an event of kind `again`

  // For how long a fault is in effect.
  void took_effect(std::uint32_t number);
  void took_down(std::uint32_t number, Machine& machine);  // until it starts again
  void ended(std::uint32_t number) { coverage_.ended(number); }
  void started(const Machine& machine);
  void stops(const Machine& machine);
  [[nodiscard]] const Coverage& coverage() const { return coverage_; }

 private:
  Kernel* kernel_;
  bool second_forms_;
  std::vector<Fault> faults_;
  std::vector<Course> courses_;
  Coverage coverage_;
  bool over_ = false;
};

}  // namespace quorate::sim
