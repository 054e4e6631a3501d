// `quorate pod`: what the Helm chart runs. docs/adr/0032-pods-tend-themselves.md tells how the parts fit.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

int pod_verb(std::vector<std::string> args);

}  // namespace quorate::cli
