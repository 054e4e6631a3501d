#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int doctor(std::vector<std::string> args);

}  // namespace quorate::cli
