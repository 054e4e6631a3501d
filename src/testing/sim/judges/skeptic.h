// Asks whoever still believes to lead when another was elected: at that moment, again and again while it
// believes, and when it wakes from a pause, before it looks at anything else. The new leader is asked a few
// times too. What they answer is judged by the ReadJudge. Clients that read now and then hardly ever meet
// those moments.
//
// The leader of a generation that has ended is deposed too. It is also asked as soon as the next generation
// has committed something. Its protocol can not know that, so the skeptic judges the replica's answer itself.
#pragma once

#include <cstdint>
#include <optional>

#include "core/rng.h"
#include "sim/world/stage.h"

namespace quorate::sim {

class Powers;

// Whether the protocol that this node runs has one leader in each epoch, and trusts it.
[[nodiscard]] bool has_leaders(const Stage& stage, Node& node);

class Skeptic {
 public:
  Skeptic(Stage& stage, Powers& powers, Rng rng) : stage_(&stage), powers_(&powers), rng_(rng) {}

  void elected(Node& node);
  void look();  // after each step
  void due();   // an event of kind `skeptic`
  void woke(Node& node);

 private:
  [[nodiscard]] static bool leads(Node& node);
  [[nodiscard]] bool outlived(Node& node) const;
  [[nodiscard]] bool doubtful(Node& node) const;
  void ask(Node& node);
  void again(Duration after);

  Stage* stage_;
  Powers* powers_;
  Rng rng_;
  unsigned left_ = 0;   // times to ask those of earlier epochs
  unsigned fresh_ = 0;  // and that of the latest
  bool waiting_ = false;
  std::uint64_t generation_ = 0;
  std::optional<Index> end_;  // of the generation before it, while nothing later is committed
};

}  // namespace quorate::sim
