// A node of a pool that has lost its log must not start: it would open its seats empty, and vote a second
// time. The empty file `pool.member` in its data directory tells that it was in one.
#pragma once

#include <string>

namespace quorate::joining {

void mark_as_pooled(const std::string& directory);
[[nodiscard]] bool has_lost_its_log(const std::string& directory, const std::string& log_directory);

}  // namespace quorate::joining
