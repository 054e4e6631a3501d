// Some runs end with a trial: all is well and calm, then one thing happens to one node, and what must follow,
// or must not, is known. All but the last two kinds are for logs with leaders of epochs.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/faults/lasting_partition.h"
#include "sim/world/operators.h"

namespace quorate::sim {

class Trial {
 public:
  Trial(RunState& run, Operators& operators, const ByzantineLimits& limits)
      : run_(&run), operators_(&operators), limits_(&limits) {}

  void begin();  // or the run comes to rest without one
  void go_on();  // every 10 ms, until the run comes to rest
  [[nodiscard]] bool waits_for_calm() const { return part_ == Part::calm; }

 private:
  enum class Kind : std::uint8_t { rejoin, stall, lonely, hand_over, behind, change, parted };
  enum class Part : std::uint8_t { calm, during, after };

  [[nodiscard]] std::optional<Kind> draw();
  [[nodiscard]] bool leaders();  // of epochs, in the generation that the members run
  bool start();
  void judge();
  void continue_hand_over();
  bool start_partition(std::vector<Node*> voters, Node& leader);
  void start_changes();
  void continue_changes();
  void cut_off(const Node& node, bool cut);
  [[nodiscard]] std::vector<Node*> members() const { return run_->main.members(); }
  [[nodiscard]] const Membership& membership() const { return run_->main.membership(); }

  RunState* run_;
  Stage& stage_ = run_->stage;
  Operators* operators_;
  const ByzantineLimits* limits_;
  Kind kind_{};
  Part part_{};
  Moment since_{};  // or until when
  std::uint64_t leaderships_ = 0;
  Node* node_ = nullptr;
  bool asked_ = false;  // for a change of members, or of the leader
  unsigned attempts_ = 0;
  bool made_ = false;
  std::uint64_t restores_ = 0;  // of the node, when it was back
  std::optional<LastingPartition> partition_;
};

}  // namespace quorate::sim
