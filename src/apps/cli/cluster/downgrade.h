#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int downgrade(std::vector<std::string> args);

}  // namespace quorate::cli
