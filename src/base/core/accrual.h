// How long a wait may be before it is suspicious, by the waits seen so far (Hayashibara et al., The φ Accrual
// Failure Detector, 2004). The detectors of agreement/ judge gaps between heartbeats by it, and a replica its
// round trips.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <deque>

#include "core/time.h"

namespace quorate {

class Accrual {
 public:
  explicit Accrual(std::size_t most) : most_(most) {}  // so many of the newest waits count

  void add(Duration wait) {
    const double each = ms(wait);
    waits_.push_back(each);
    sum_ += each;
    squares_ += each * each;
    if (waits_.size() <= most_) return;
    sum_ -= waits_.front();
    squares_ -= waits_.front() * waits_.front();
    waits_.pop_front();
  }
  [[nodiscard]] std::size_t count() const { return waits_.size(); }

  // -log10 of the chance of so long a wait, where waits are normal with at least this spread.
  [[nodiscard]] double phi(Duration wait, double least_spread_ms) const {
    const double wide = std::max(spread(), least_spread_ms);
    const double later = std::erfc((ms(wait) - mean()) / (wide * std::sqrt(2.0))) / 2;
    return later > 0 ? -std::log10(later) : 400;  // beyond what a double can tell
  }
  [[nodiscard]] double exponential_phi(Duration wait) const { return ms(wait) / mean() / std::log(10.0); }
  // The wait at which phi() reaches 8. Whole milliseconds, so that the last bits of a double decide nothing.
  [[nodiscard]] Duration suspicious() const {
    constexpr double spreads_at_phi_8 = 5.612;
    return std::chrono::milliseconds(std::llround(mean() + spreads_at_phi_8 * spread()));
  }

  [[nodiscard]] static double ms(Duration time) { return static_cast<double>(time.count()) / 1e6; }

 private:
  [[nodiscard]] double mean() const { return sum_ / static_cast<double>(std::max<std::size_t>(count(), 1)); }
  [[nodiscard]] double spread() const {
    const double squared = squares_ / static_cast<double>(std::max<std::size_t>(count(), 1));
    return std::sqrt(std::max(0.0, squared - mean() * mean()));
  }

  std::size_t most_;
  std::deque<double> waits_;  // in ms
  double sum_ = 0;
  double squares_ = 0;
};

}  // namespace quorate
