// How the lanes of a node (lane.h) run beside each other. The runtime has a thread for each.
#pragma once

#include <cstddef>
#include <functional>

namespace quorate::node {

class Lane;

class Crew {
 public:
  using Call = std::move_only_function<void()>;

  Crew() = default;
  Crew(const Crew&) = delete;
  Crew& operator=(const Crew&) = delete;
  virtual ~Crew() = default;

  [[nodiscard]] virtual std::size_t most_lanes() const = 0;  // the home lane included
  [[nodiscard]] virtual Lane& open_lane() = 0;

  [[nodiscard]] virtual Lane& here() const = 0;  // for which the caller works
  virtual void work_for(Lane& lane) = 0;  // from now on; the caller has gathered, or returns to its own
  // All other lanes stand still from now on, until the caller's present piece of work has ended.
  virtual void gather() = 0;
  virtual void pass(Lane& to, Call call) = 0;  // it runs there, behind those that were passed before
};

}  // namespace quorate::node
