// For a model that believes no single member where members may lie, such as about the time of day.
#pragma once

#include <cstddef>
#include <vector>

#include "core/ids.h"

namespace quorate::models {

class Wary {
 public:
  virtual ~Wary() = default;
  // Called in front of each command whose Place has an agreed time. Up to `faults` of the voters may lie.
  virtual void voters_are(std::vector<NodeId> voters, std::size_t faults) = 0;
};

}  // namespace quorate::models
