// A node's last five minutes and its last hour, in a fixed amount of memory.
#pragma once

#include <array>
#include <deque>
#include <vector>

#include "dashboard/report.h"

namespace quorate::dashboard {

[[nodiscard]] constexpr Duration step_of(Span span) { return span == Span::hour ? 30s : 2s; }
[[nodiscard]] constexpr std::int64_t slots_of(Span span) { return span == Span::hour ? 120 : 150; }

void add_to(Point& sum, const Point& more);  // but for its slot

class History {
 public:
  void add(WallTime at, const Point& point);
  [[nodiscard]] std::vector<Point> points(Span span) const;
  [[nodiscard]] Timing flushing(Duration last) const;

 private:
  std::array<std::deque<Point>, 2> spans_;
};

}  // namespace quorate::dashboard
