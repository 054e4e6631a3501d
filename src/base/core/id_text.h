// Member and cluster IDs for log lines and errors.
#pragma once

#include <array>
#include <charconv>
#include <string>

#include "core/ids.h"

namespace quorate {

// Hexadecimal, as `member list` and etcd print IDs. A person can paste the result into `member remove`.
template <class Tag>
[[nodiscard]] std::string to_hex(const Id<Tag>& id) {
  std::array<char, 16> digits{};
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), id.value, 16).ptr};
}

}  // namespace quorate
