// Damage of more disks than a quorum can bear, as an option. What must hold then: whatever is answered and
// committed is judged as ever; a node goes on only with what it can prove to hold, or says that it lacks
// something and abstains, or refuses to start; and where no quorum is left that is whole, all wait.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/world/run_state.h"

namespace quorate::sim {

class DamagedMajority {
 public:
  explicit DamagedMajority(RunState& run) : run_(&run) {}

  // At each look at the recovery. True while no quorum is whole: it then judges that all come to wait.
  [[nodiscard]] bool holds_up();
  // Progress is due and does not come. True if the damage is why: the run then ends.
  [[nodiscard]] bool explains_standstill();
  [[nodiscard]] bool waits() const { return waits_; }  // and so the run ended

 private:
  struct Waiting {
    Moment begun{};
    Moment since{};  // when something was last committed or answered
    Index committed;
    std::uint64_t answered = 0;
  };

  [[nodiscard]] bool whole_quorum() const;
  [[nodiscard]] bool next_members_damaged() const;
  void judge_waiting();
  void all_wait();
  [[nodiscard]] const Membership& membership() const { return run_->main.membership(); }

  RunState* run_;
  std::optional<Waiting> waiting_;
  bool waits_ = false;
};

}  // namespace quorate::sim
