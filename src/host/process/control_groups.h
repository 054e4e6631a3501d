// The limits that control groups set for this process (cgroups(7), both versions).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace quorate::server {

[[nodiscard]] std::string own_groups();  // the text of /proc/self/cgroup

// The limit that one group's directory states; 0: none. `unified`: the group is of version 2.
using ReadLimit = std::function<std::uint64_t(const std::string& directory, bool unified)>;
// The least limit of the groups in `membership` and of those above them; 0: none.
[[nodiscard]] std::uint64_t tightest_limit(const std::string& membership, const std::string& mounts,
                                           const std::string& controller, const ReadLimit& read);

}  // namespace quorate::server
