// What a pool at rest is put to. Each is one event whose outcome is known.
#pragma once

#include "sim/pool/clients.h"
#include "sim/pool/operators.h"

namespace quorate::sim::pool {

class Trials {
 public:
  Trials(Scene& scene, Clients& clients, Operators& operators)
      : scene_(&scene), clients_(&clients), operators_(&operators) {}

  void run();  // all, until one fails

 private:
  void fall_asleep();
  void read_after(Duration sleep);
  void lose_the_links_of_one(Duration sleep, Duration lost);
  void kill_a_leader(Resident& victim);
  void miss_a_newcomer(Resident& absent);

  Scene* scene_;
  Clients* clients_;
  Operators* operators_;
};

}  // namespace quorate::sim::pool
