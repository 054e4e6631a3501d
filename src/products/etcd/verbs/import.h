#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

// `quorate import`, which asks no cluster: verbs.cc lists it.
int import_data(std::vector<std::string> args);

}  // namespace quorate::cli
