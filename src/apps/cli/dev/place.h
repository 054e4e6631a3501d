// `quorate place`.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int place(std::vector<std::string> args);

}  // namespace quorate::cli
