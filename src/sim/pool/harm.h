// What goes wrong in a pool's run. All of it passes, but for one loss of data where every keyspace can bear
// that.
#pragma once

#include "sim/pool/operators.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {

class Harm {
 public:
  Harm(Scene& scene, Operators& operators) : scene_(&scene), operators_(&operators) {}

  void start() { strike(); }
  void heal();

 private:
  void strike();
  void crash(Resident& victim, Duration lasts);
  void cut(const Resident& victim, Duration lasts);
  void spoil_network(Duration lasts);
  void stop_a_replica(Resident& victim);
  void lose(Resident& victim);
  [[nodiscard]] bool can_bear_a_loss() const;

  Scene* scene_;
  Operators* operators_;
  std::uint64_t walls_ = 0;
  bool lost_ = false;
  bool healed_ = false;
};

}  // namespace quorate::sim::pool
