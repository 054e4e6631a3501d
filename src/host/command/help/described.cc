#include "command/help/described.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

namespace quorate::cli {

Described describe(const CLI::App& app) {
  Described out{app.get_name(), app.get_description(), {}, {}};
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // not for everybody
    for (const auto& name : option->get_lnames())
      out.options.emplace_back("--" + name, option->get_description());
    for (const auto& name : option->get_snames())
      out.options.emplace_back("-" + name, option->get_description());
  }
  for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; }))
    out.subcommands.push_back(describe(*sub));
  return out;
}

}  // namespace quorate::cli
