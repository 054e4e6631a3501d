#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int mirror(std::vector<std::string> args);

}  // namespace quorate::cli
