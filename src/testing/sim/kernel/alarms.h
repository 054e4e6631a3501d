// A machine's clock, and the timers that go by it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "sim/kernel/clock.h"
#include "sim/kernel/event_queue.h"

namespace quorate::sim {

class Alarms {
 public:
  // `stamps` counts the settings of all timers of a run.
  Alarms(Clock clock, std::uint32_t slot, const Moment& now, EventQueue& queue, std::uint64_t& stamps)
      : clock_(clock), slot_(slot), now_(&now), queue_(&queue), stamps_(&stamps) {}

  [[nodiscard]] Instant now() const { return clock_.at(*now_); }
  void set_speed(std::int64_t ppm) {
    clock_.set_speed(*now_, ppm);
    arm_all();
  }
  void jump(Duration by) {
    clock_.jump(*now_, by);
    arm_all();
  }

  void set(KeyspaceId group, TimerId id, Instant at) {
    Timer* timer = find(group, id);
    if (timer == nullptr) timer = &timers_.emplace_back(Timer{.group = group, .id = id});
    timer->at = at;
    arm(*timer);
  }
  void cancel(KeyspaceId group, TimerId id) {
    if (Timer* timer = find(group, id)) timer->stamp = 0;
  }
  void clear() { timers_.clear(); }
  // False if the timer of this event was set anew or cancelled since.
  [[nodiscard]] bool fires(const Event& event) {
    Timer* timer = find(event.group, TimerId(event.number));
    if (timer == nullptr || timer->stamp != event.stamp) return false;
    timer->stamp = 0;
    return true;
  }

 private:
  struct Timer {
    KeyspaceId group;
    TimerId id;
    std::uint64_t stamp = 0;  // of its latest setting; 0: not set
    Instant at{};
  };

  Timer* find(KeyspaceId group, TimerId id) {
    const auto found = std::ranges::find_if(
        timers_, [&](const Timer& each) { return each.id == id && each.group == group; });
    return found == timers_.end() ? nullptr : &*found;
  }
  void arm(Timer& timer) {
    timer.stamp = ++*stamps_;
    queue_->push(std::max(*now_, clock_.when(timer.at)),
                 {EventKind::timer, slot_, timer.stamp, timer.id.value, {}, timer.group});
  }
  void arm_all() {
    for (Timer& timer : timers_) {
      if (timer.stamp != 0) arm(timer);
    }
  }

  Clock clock_;
  std::uint32_t slot_;
  const Moment* now_;
  EventQueue* queue_;
  std::uint64_t* stamps_;
  std::vector<Timer> timers_;  // few
};

}  // namespace quorate::sim
