// The failure detectors that protocols have, compared.
#pragma once

#include <cstdint>
#include <string>

namespace quorate::registry {

// How soon each notices a crash, and how often it is wrong: a table to read.
[[nodiscard]] std::string compare_detectors(std::uint64_t seed);

}  // namespace quorate::registry
