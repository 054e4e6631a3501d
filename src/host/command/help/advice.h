// What to do about an error of the cluster, whose own words are etcd's: scripts know them, people may not.
#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

// A sentence; empty if there is nothing to add.
[[nodiscard]] std::string next_step(std::string_view failure);

}  // namespace quorate::cli
