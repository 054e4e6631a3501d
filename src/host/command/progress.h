#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace quorate::cli {

// Tells on standard error how far a long task is. A task that ends within two seconds prints nothing. A
// terminal gets one line that is overwritten, and a log gets a line every few seconds.
class ProgressLine {
 public:
  ProgressLine();
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  void show(const std::string& task, std::uint64_t bytes = 0, std::uint64_t total = 0);  // 0: not known
  void clear();  // before anything else is printed

 private:
  const bool terminal_;
  std::chrono::steady_clock::time_point next_;
  bool shown_ = false;
};

}  // namespace quorate::cli
