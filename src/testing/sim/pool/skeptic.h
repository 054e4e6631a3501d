// What judges/skeptic.h does in a run of one keyspace, for each group of a pool: it sends reads to whoever
// still believes to lead when another was elected.
#pragma once

#include "sim/pool/judge.h"

namespace quorate::sim::pool {

class Replica;
class Scene;

class Skeptic {
 public:
  explicit Skeptic(Scene& scene) : scene_(&scene) {}

  void elected(Judge::Group& group) { look_in(Duration(0), group, 12); }
  bool ask_if_deposed(Judge::Group& group, Replica& replica);

 private:
  void look_in(Duration wait, Judge::Group& group, unsigned times);

  Scene* scene_;
};

}  // namespace quorate::sim::pool
