// The work of the directory's leader: it begins the directory, and turns placement's plans into commands.
#pragma once

#include <cstddef>

#include "cluster/calls.h"
#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

class Planner {
 public:
  Planner(Site& site, Calls& calls, const Pulse& pulse) : site_(&site), calls_(&calls), pulse_(&pulse) {}

  void look();  // costs little where nothing has changed

 private:
  void ask(Change change);
  void remove_those_that_left();
  void drop_orphans();

  Site* site_;
  Calls* calls_;
  const Pulse* pulse_;
  std::size_t under_way_ = 0;  // a plan must see the outcome of the one before it
  Version planned_ = 0;
  Health health_;
};

}  // namespace quorate::cluster
