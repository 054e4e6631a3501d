// Members that begin from different states must never work together: their logs would match, and their data
// would not. So the state is part of the cluster's id, which every release compares.
//
// The lower half of the id comes from the cluster's name and first members alone. A restore changes the upper
// half.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/ids.h"

namespace quorate {

// `empty` is the id that the cluster has if it begins without data. The result is never that id.
[[nodiscard]] inline ClusterId begun_from(ClusterId empty, std::uint32_t state_checksum) {
  return ClusterId(empty.value ^ (std::uint64_t{std::max(state_checksum, 1U)} << 32U));
}

// Whether both are configured as one cluster, and began from different states.
[[nodiscard]] inline bool began_differently(ClusterId a, ClusterId b) {
  return a != b && static_cast<std::uint32_t>(a.value) == static_cast<std::uint32_t>(b.value);
}

}  // namespace quorate
