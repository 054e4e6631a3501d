#pragma once

#include <string>
#include <string_view>

namespace quorate::crypto {

[[nodiscard]] std::string sha256(std::string_view text);  // 32 bytes

}  // namespace quorate::crypto
