#include "dashboard/history.h"

namespace quorate::dashboard {

void add_to(Point& sum, const Point& more) {
  sum.covered += more.covered;
  sum.writes += more.writes;
  sum.reads += more.reads;
  sum.writing.add(more.writing);
  sum.reading.add(more.reading);
  sum.flushing.add(more.flushing);
}

void History::add(WallTime at, const Point& point) {
  for (const Span span : {Span::minutes, Span::hour}) {
    auto& points = spans_[span == Span::hour ? 1 : 0];
    const std::int64_t slot = at / step_of(span);
    while (!points.empty() && points.back().slot > slot) points.pop_back();  // the clock was set back
    if (points.empty() || points.back().slot != slot) points.push_back({.slot = slot});
    add_to(points.back(), point);
    while (points.front().slot <= slot - slots_of(span)) points.pop_front();
  }
}

std::vector<Point> History::points(Span span) const {
  const auto& points = spans_[span == Span::hour ? 1 : 0];
  return {points.begin(), points.end()};
}

Timing History::flushing(Duration last) const {
  Timing all;
  for (auto at = spans_[0].rbegin(); at != spans_[0].rend() && last > Duration(); ++at) {
    all.add(at->flushing);
    last -= at->covered;
  }
  return all;
}

}  // namespace quorate::dashboard
