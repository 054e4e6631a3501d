// The verbs behind `quorate lab`. To add one: a file beside this, a line here, and a line in the table of
// lab/command.cc.
#pragma once

#include <functional>

#include <CLI/App.hpp>
#include <CLI/Option.hpp>

namespace quorate::lab {

// What a verb does once its command line was read; gives the exit status. May throw Refusal.
using Action = std::function<int()>;

// Each defines its options on `app`.
Action define_choose(CLI::App& app);
Action define_compare(CLI::App& app);
Action define_list(CLI::App& app);
Action define_papers(CLI::App& app);
Action define_run(CLI::App& app);
Action define_show(CLI::App& app);

// The command line asks for what is not there, or makes no sense: told on standard error, exit status 2.
struct Refusal {
  std::string problem;
};

}  // namespace quorate::lab
