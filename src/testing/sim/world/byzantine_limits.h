// Runs in which a generation may be Byzantine. All nodes are honest. Faults and operators keep within what
// such a generation bears (docs/guide/traitors.md), for the whole run: it may begin at any time.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/world/run_state.h"
#include "sim/world/victims.h"

namespace quorate::sim {

class ByzantineLimits {
 public:
  ByzantineLimits(RunState& run, const Victims& victims) : run_(&run), victims_(&victims) {}

  // Before the run.
  [[nodiscard]] static Options draw_protocols(Options options, std::uint64_t seed);
  void tune();
  void aim_at_changes(FaultSet allowed, std::vector<Fault>& plan) const;
  [[nodiscard]] std::size_t spare(std::size_t voters) const;  // so many may be lost for good
  void founded(const std::vector<Member>& members) { lineups_.push_back(members); }

  // Operators.
  [[nodiscard]] bool allows(const std::vector<Member>& members);  // to ask for; they then count as asked for
  void second(Node& asked, const std::function<void(Node&)>& ask);  // see Stage::second

  // After healing.
  void allow_for_time_outs();                              // at each look at the recovery
  [[nodiscard]] Duration slack() const { return slack_; }  // that recovery has beyond its bounds
  [[nodiscard]] bool bears_trial(bool of_changes) const;

 private:
  [[nodiscard]] bool keeps_witnesses(const std::vector<Member>& members) const;

  RunState* run_;
  const Victims* victims_;
  std::vector<std::vector<Member>> lineups_;  // all that were founded or asked for
  Duration slack_{};
};

}  // namespace quorate::sim
