// How soon failure detectors notice a crash, against how often they are wrong: the one is bought with the
// other.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::detector {

struct Measured {
  std::string detector;   // with its setting
  double noticed_ms = 0;  // in the mean, behind the crash
  double latest_ms = 0;
  double false_alarms = 0;  // an hour
};

// Each kind with some settings, at one and the same link: a heartbeat every 10 ms; one in fifty is lost, and
// at one in a thousand the link stands still, for 60 ms in the mean.
[[nodiscard]] std::vector<Measured> measure(std::uint64_t seed);
[[nodiscard]] std::string table(std::uint64_t seed);  // of the same, to read

}  // namespace quorate::detector
