// How many cores this process may keep busy.
#pragma once

#include <cstddef>
#include <string>

namespace quorate::server {

// Whole cores by the quota of its control groups, and at least one; 0: there is no quota. `membership` is the
// text of /proc/self/cgroup.
[[nodiscard]] std::size_t cores_by_quota(const std::string& membership,
                                         const std::string& mounts = "/sys/fs/cgroup");
[[nodiscard]] std::size_t allowed_cores();  // by that, and by its affinity

}  // namespace quorate::server
