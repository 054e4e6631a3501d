// What the network does wrong: to every frame, or on some links.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "sim/faults/plan.h"
#include "sim/faults/targets.h"

namespace quorate::sim {

// How a fault parts the machines. It costs the same among three and among thousands.
struct Split {
  [[nodiscard]] static Split draw(Rng rng, std::uint32_t machines);  // as a partition does
  void draw_manner(Rng& rng);
  [[nodiscard]] bool cuts(FaultKind kind, std::uint32_t from, std::uint32_t to) const;

  std::uint64_t side = 0;
  std::uint32_t lone = 0;
  std::uint64_t direction = 0;  // of an isolation
  bool mute = false;
  bool alone = false;   // the lone one is one side
  bool bridge = false;  // of a partial partition: all pairs are cut but those of the lone one
};

class NetworkFaults {
 public:
  NetworkFaults(Kernel& kernel, Plan& plan, const Targets& targets, Rng& rng)
      : kernel_(&kernel), plan_(&plan), targets_(&targets), rng_(&rng) {}

  void begin(std::uint32_t number, Rng& rng);
  void end(std::uint32_t number);
  void flap(std::uint32_t number);

 private:
  using Links = std::vector<std::pair<std::uint32_t, std::uint32_t>>;  // from, to
  struct Cut {
    Network::Wall wall;
    bool now = false;
  };

  bool set_conditions(std::uint32_t number, bool on);                     // false if it is a fault of links
  [[nodiscard]] Network::Wall draw_wall(std::uint32_t number, Rng& rng);  // null if it cuts nothing
  [[nodiscard]] Links draw_links(FaultKind kind, const Split& split, Rng& rng) const;
  [[nodiscard]] bool draw_follower(Rng& rng, std::uint32_t& slot) const;
  void set_cut(std::uint32_t number, bool on);

  Kernel* kernel_;
  Plan* plan_;
  const Targets* targets_;
  Rng* rng_;
  std::map<std::uint32_t, Cut> cuts_;  // of the faults that have begun
};

}  // namespace quorate::sim
