// `quorate service`: for those who have none of Consul's tools.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int service_verb(std::vector<std::string> args);

}  // namespace quorate::cli
