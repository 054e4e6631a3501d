// SHA-256 for many short texts: nothing is allocated.
#pragma once

#include <array>
#include <initializer_list>
#include <string_view>

namespace quorate::crypto {

using Digest = std::array<char, 32>;

[[nodiscard]] Digest digest_of(std::initializer_list<std::string_view> parts);  // one behind the other

}  // namespace quorate::crypto
