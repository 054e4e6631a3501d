// What must follow when all is healed: a commit, then every member serves, perhaps a trial, and at last all
// are level.
#pragma once

#include <string>

#include "sim/world/damaged_majority.h"
#include "sim/world/trial.h"

namespace quorate::sim {

class Recovery {
 public:
  Recovery(RunState& run, Operators& operators, ByzantineLimits& limits)
      : run_(&run), limits_(&limits), majority_(run), trial_(run, operators, limits) {}

  void begin();       // the faults are about to heal
  void look_later();  // by an event of kind `phase`
  void look();        // that event
  [[nodiscard]] bool ended_waiting() const { return majority_.waits(); }
  void report(Result& result) const;

 private:
  void count_from_now();
  void judge_calm();
  [[nodiscard]] bool judge_progress();
  void judge_leadership();
  [[nodiscard]] bool is_late(KeyspaceRun& unserved);
  [[nodiscard]] bool comes_to_rest();
  void stands_still(const char* property, std::string what);

  RunState* run_;
  Stage& stage_ = run_->stage;
  ByzantineLimits* limits_;
  DamagedMajority majority_;
  Trial trial_;
  Moment healed_at_{};
  Moment committed_at_{};  // the first commit after healing
  Index committed_before_;
  Moment recovered_at_{};
  Index caught_up_;  // by the slowest member that has not served yet
  Moment caught_up_at_{};
};

}  // namespace quorate::sim
