// What shell completion needs to know of a verb: told by the definitions that parse its command line.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <CLI/App.hpp>

namespace quorate::cli {

struct Described {
  std::string name;
  std::string summary;
  std::vector<std::pair<std::string, std::string>> options;  // "--prefix", help
  std::vector<Described> subcommands;
};

[[nodiscard]] Described describe(const CLI::App& app);

}  // namespace quorate::cli
