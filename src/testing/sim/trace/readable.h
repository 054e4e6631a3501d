// Bytes as a reader wants them: a text as it is, the commands of a log entry in words, a hash by its first
// bytes.
#pragma once

#include <string>
#include <string_view>

namespace quorate::sim {

[[nodiscard]] std::string readable(std::string_view bytes);

}  // namespace quorate::sim
