// The simulator is a program of its own, quorate-sim, beside this one: a server does not carry it, and the
// first build does not wait for it.
#pragma once

#include <string>
#include <vector>

namespace quorate::cli {

// What it prints, called with these words; empty where it is not installed.
[[nodiscard]] std::string told_by_simulator(std::vector<std::string> words);

}  // namespace quorate::cli
