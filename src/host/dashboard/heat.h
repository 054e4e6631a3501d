// The keys that are written most, in a fixed amount of memory: Metwally's Space-Saving, with counts that
// fade.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "dashboard/report.h"

namespace quorate::dashboard {

inline constexpr double fading = 0.2;  // of a rate, each second
inline constexpr std::size_t most_hot = 8;

class Heat {
 public:
  void note(std::string_view key, double writes);
  void fade(Duration passed);                                                 // about once a second
  [[nodiscard]] const std::vector<Hot>& hottest() const { return hottest_; }  // as of the last fade()

 private:
  struct Count {
    double all = 0;
    double inherited = 0;  // from the key whose place it took
  };

  std::map<std::string, Count, std::less<>> counts_;
  std::vector<Hot> hottest_;
};

// Up to the last '/' or ':' of a key, with it; empty if there is none.
[[nodiscard]] std::string_view range_of(std::string_view key);

void keep_hottest(std::vector<Hot>& all);  // in order

}  // namespace quorate::dashboard
