// The names of keyspaces, nodes and zones. They stand in paths, tables and logs as they are.
#pragma once

#include <algorithm>
#include <string_view>

namespace quorate::cluster {

// 1 to 64 letters, digits and `more`.
[[nodiscard]] inline bool is_plain_name(std::string_view name, std::string_view more = "-_") {
  return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, [more](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || more.contains(c);
  });
}

}  // namespace quorate::cluster
