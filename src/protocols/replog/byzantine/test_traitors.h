// For tests: whole runs among traitors, on a lossy network with crashes.
#pragma once

#include <string>

#include "replog/byzantine/test_world.h"

namespace quorate::byzantine {

inline constexpr test::Faults rough{
    .loss = 0.05, .duplication = 0.05, .min_delay = 1ms, .max_delay = 15ms, .min_sync = 0ms, .max_sync = 5ms};

inline void upheaval(TraitorsWorld& world, int rounds) {
  Rng& rng = world.cluster.rng();
  for (int round = 0; round < rounds && world.violation.empty(); ++round) {
    world.cluster.run_for(rng.between(Duration(1ms), Duration(150ms)));
    const NodeId any(rng.between(1, world.members.members.size()));
    const NodeId honest = world.honest[rng.below(world.honest.size())];
    switch (rng.below(12)) {
      case 0:
        if (world.cluster.alive(honest)) {
          world.crash(honest);
          world.cluster.at(rng.between(Duration(1ms), Duration(500ms)), [&world, honest] {
            if (!world.cluster.alive(honest)) world.cluster.start(honest);
          });
        }
        break;
      case 1: world.cluster.cut.insert({honest, any}); break;
      case 2: world.cluster.cut.clear(); break;
      case 3: world.plot.draw_sides(rng); break;
      case 4: world.cut_between_sides(); break;
      case 5: world.read(honest); break;
      default:
        for (auto n = rng.between(1, 4); n > 0; --n) world.propose(any);
    }
  }
}

// What goes wrong in one run, if anything.
inline std::string judge(const Subject& subject, std::uint64_t seed, std::uint64_t all, std::uint64_t lying) {
  TraitorsWorld world(subject, seed, all, lying, rough);
  world.start();
  upheaval(world, 50);
  world.cluster.cut.clear();
  world.cluster.faults = {};
  for (const NodeId id : world.honest) {
    if (!world.cluster.alive(id)) world.cluster.start(id);
  }
  for (const NodeId id : world.honest) {
    world.propose(id);
    world.read(id);
  }
  const auto over = [&] { return !world.violation.empty() || world.cluster.broken || world.all_served(); };
  if (!world.cluster.run_until(over, 60s)) return "no progress:\n" + world.describe();
  if (world.cluster.broken) return *world.cluster.broken;
  return world.violation;
}

// One traitor more than can be borne. They need not even bend anything: it is enough that each honest half
// hears another face of them. What goes wrong, if anything.
inline std::string split(const Subject& subject, std::uint64_t all) {
  TraitorsWorld world(subject, 1, all, (all - 1) / 3 + 1, rough);
  world.plot.lies = false;
  for (std::size_t node = 0; node < world.plot.sides.size(); ++node) world.plot.sides[node] = node % 2;
  world.start();
  world.cut_between_sides();
  for (int round = 0; round < 100 && world.violation.empty(); ++round) {
    for (const NodeId id : world.honest) world.propose(id);
    world.cluster.run_for(100ms);
  }
  return world.violation;
}

}  // namespace quorate::byzantine
