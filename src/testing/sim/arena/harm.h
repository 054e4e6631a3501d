// Aims the kernel's faults at an arena. Which of them a protocol must bear is part of what it assumes
// (core/descriptor.h); the rest is for showing what it does not bear.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/arena/setup.h"
#include "sim/faults/injector.h"

namespace quorate::sim::arena {

// The faults of a seed. One kind less changes no other.
[[nodiscard]] std::vector<Fault> plan_of(Rng rng, const Setup& setup);

class Harm final : public Targets {
 public:
  Harm(Kernel& kernel, const Setup& setup, Rng rng);

  void lay() { plan_.lay(faults_, std::nullopt); }  // once the machines are there
  void dispatch(Event&& event);                     // one of a fault, or of a machine
  void heal();
  [[nodiscard]] const std::vector<Fault>& faults() const { return faults_; }
  [[nodiscard]] const std::vector<std::string>& struck() const { return struck_; }  // in words

  [[nodiscard]] Supervisor& supervisor() { return supervisor_; }
  void spare(std::uint32_t slot) { spared_.insert(slot); }
  [[nodiscard]] std::vector<bool> sides() const;  // of the last partition; empty if there is none

  // A doomed process dies within its next step that does anything.
  [[nodiscard]] bool doomed(std::uint32_t slot) const { return doomed_.contains(slot); }
  void fell(std::uint32_t slot);
  void stopped(std::uint32_t slot);

 private:
  [[nodiscard]] std::vector<bool> sides(std::uint32_t number) const;
  [[nodiscard]] std::string whom(std::uint32_t number);
  void trace_links() const;

  [[nodiscard]] Bounds bounds() const override { return {.drift_ppm = 10'000, .few_crash = true}; }
  [[nodiscard]] Machine* any_victim(Rng& rng) override;
  [[nodiscard]] bool spares(std::uint32_t slot) const override { return spared_.contains(slot); }
  [[nodiscard]] bool dooms(std::uint32_t number, Machine& machine) override;
  void go_on(std::uint32_t number, std::uint32_t slot) override;
  void over() override;

  Kernel* kernel_;
  const Setup* setup_;
  Rng rng_;
  std::vector<Fault> faults_;
  Plan plan_{*kernel_, false};
  Supervisor supervisor_{*kernel_, plan_, *this, rng_, std::nullopt};
  Injector injector_{*kernel_, plan_, *this, supervisor_, rng_};
  std::set<std::uint32_t> spared_;
  std::map<std::uint32_t, std::uint32_t> doomed_;  // by slot, the fault
  std::vector<std::string> struck_;
};

}  // namespace quorate::sim::arena
