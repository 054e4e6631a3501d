// Whether the faults explain that a request has no answer after a second. They do not if they have spared all
// members of its keyspace, and the links between them, since a while before it came. The rest of the pool may
// suffer anything.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "sim/kernel/network.h"
#include "sim/pool/judge.h"

namespace quorate::sim::pool {

class Scene;

class Patience {
 public:
  explicit Patience(Scene& scene) : scene_(&scene) {}

  // Harm lasts until then.
  void harmed(std::uint32_t slot, Moment until) { harmed(slot, slot, until); }
  void harmed(std::uint32_t from, std::uint32_t to, Moment until);
  void sent(std::uint32_t from, std::uint32_t to, const Network::Fate& fate);

  void asked(const Judge::Group& group, NodeId member, std::function<bool()> answered);

 private:
  [[nodiscard]] bool spared(const Judge::Group& group, Moment since) const;
  [[nodiscard]] bool spared(std::uint32_t from, std::uint32_t to, Moment since) const;

  Scene* scene_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, Moment> harmed_;  // by link; to itself: the machine
  Moment answers_lost_ = Moment::min();
};

}  // namespace quorate::sim::pool
