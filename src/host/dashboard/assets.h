// The files of the page, which CMake builds into the binary.
#pragma once

#include <span>
#include <string_view>

namespace quorate::dashboard {

struct Asset {
  std::string_view name;  // below /ui/
  std::string_view type;
  std::string_view text;
};

[[nodiscard]] std::span<const Asset> assets();

}  // namespace quorate::dashboard
