// `quorate serve --check`, with a file, with flags or with --join.
#pragma once

#include <cstdio>

#include "server/check.h"
#include "server/server.h"

namespace quorate::cli {

inline constexpr const char* check_flag_help = "check the settings and the files that they name, and exit";

// Gives the exit status.
inline int report_check(const server::Config& config) {
  if (const auto checked = server::check_config(config); !checked) {
    std::fprintf(stderr, "quorate serve: %s\n", checked.error().c_str());
    return server::exit_usage;
  }
  for (const std::string& warning : config.warnings) std::fprintf(stderr, "Warning: %s\n", warning.c_str());
  std::puts("The configuration is valid");
  return server::exit_ok;
}

}  // namespace quorate::cli
