#include "process/cores.h"

#include <algorithm>
#include <cstdint>
#include <fstream>

#include <sched.h>

#include "process/control_groups.h"

namespace quorate::server {

// Rounded down: a process that spends its quota early stands still for the rest of the period.
std::size_t cores_by_quota(const std::string& membership, const std::string& mounts) {
  return tightest_limit(
      membership, mounts, "cpu", [](const std::string& group, bool unified) -> std::uint64_t {
        std::int64_t quota = 0;  // "max" is no number, and version 1 says -1
        std::int64_t period = 0;
        if (unified) {
          std::ifstream(group + "/cpu.max") >> quota >> period;
        } else {
          std::ifstream(group + "/cpu.cfs_quota_us") >> quota;
          std::ifstream(group + "/cpu.cfs_period_us") >> period;
        }
        return quota > 0 && period > 0 ? static_cast<std::uint64_t>(std::max<std::int64_t>(quota / period, 1))
                                       : 0;
      });
}

std::size_t allowed_cores() {
  cpu_set_t set;
  const std::size_t near =
      ::sched_getaffinity(0, sizeof set, &set) == 0 ? static_cast<std::size_t>(CPU_COUNT(&set)) : 1;
  const std::size_t quota = cores_by_quota(own_groups());
  return quota == 0 ? near : std::min(near, quota);
}

}  // namespace quorate::server
