// What somebody may have meant who typed a verb that is none.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// "put" for "pt" or "set", "snapshot save" for "backup"; empty if nothing is near.
[[nodiscard]] std::string suggestion(std::string_view typed, const std::vector<std::string>& verbs);

}  // namespace quorate::cli
