// Numbers that were measured, and what may be said of them.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <vector>

namespace quorate::lab {

class Sample {
 public:
  void add(double value) { values_.push_back(value); }
  [[nodiscard]] std::size_t size() const { return values_.size(); }

  [[nodiscard]] double mean() const {
    double sum = 0;
    for (const double each : values_) sum += each;
    return values_.empty() ? 0 : sum / static_cast<double>(values_.size());
  }
  // The standard error of the mean.
  [[nodiscard]] double error() const {
    if (values_.size() < 2) return 0;
    const double middle = mean();
    double squares = 0;
    for (const double each : values_) squares += (each - middle) * (each - middle);
    const auto count = static_cast<double>(values_.size());
    return std::sqrt(squares / (count - 1) / count);
  }
  // The value that this share of all does not exceed.
  [[nodiscard]] double quantile(double share) const {
    if (values_.empty()) return 0;
    std::vector<double> sorted = values_;
    std::ranges::sort(sorted);
    const auto at = static_cast<std::size_t>(std::ceil(share * static_cast<double>(sorted.size())));
    return sorted[std::clamp<std::size_t>(at, 1, sorted.size()) - 1];
  }
  [[nodiscard]] double greatest() const { return quantile(1); }

 private:
  std::vector<double> values_;
};

}  // namespace quorate::lab
