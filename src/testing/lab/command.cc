#include "lab/command.h"

#include <algorithm>
#include <array>

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct Verb {
  const char* name;
  const char* help;
  Action (*define)(CLI::App& app);
};

constexpr auto verbs = std::to_array<Verb>({
    {"list", "list the protocols: what each survives, and when to use it", &define_list},
    {"compare", "measure what a decision costs, with and without faults", &define_compare},
    {"choose", "answer four questions and get a protocol", &define_choose},
    {"papers", "repeat published experiments and compare the figures", &define_papers},
    {"run", "draw a scenario or a protocol as a sequence diagram", &define_run},
    {"show", "write a run as an HTML page that plays forwards and backwards", &define_show},
});

int refuse(const std::string& name, const std::string& problem) {
  fmt::print(stderr, "{}: {}\n{} --help tells more\n", name, problem, name);
  return 2;
}

std::string names() {
  std::string out;
  for (const Verb& verb : verbs) out += (out.empty() ? "" : ", ") + std::string(verb.name);
  return out;
}

}  // namespace

int lab_main(std::vector<std::string> arguments, const sim::Dress& dress) {
  CLI::App app("See, compare and choose consensus protocols. They run on a simulated network.",
               "quorate lab");
  std::array<Action, verbs.size()> actions;
  std::array<CLI::App*, verbs.size()> subs{};
  for (std::size_t i = 0; i < verbs.size(); ++i) {
    subs[i] = app.add_subcommand(verbs[i].name, verbs[i].help);
    actions[i] = verbs[i].define(*subs[i]);
  }
  if (dress && !dress(app)) return 0;
  for (CLI::App* sub : subs) sub->formatter(app.get_formatter());
  if (arguments.empty()) return refuse("quorate lab", "needs a verb: " + names());
  const std::string first = arguments.front();
  const auto chosen =
      std::ranges::find(verbs, first, [](const Verb& verb) { return std::string(verb.name); });
  if (chosen == verbs.end() && !first.starts_with('-'))
    return refuse("quorate lab", "there is no verb '" + first + "'; there are: " + names());
  const std::string name = "quorate lab" + (chosen == verbs.end() ? "" : " " + first);
  std::ranges::reverse(arguments);  // as CLI11 wants them
  try {
    app.parse(std::move(arguments));
  } catch (const CLI::Success& asked) {  // for help
    return app.exit(asked);
  } catch (const CLI::ParseError& error) {
    return refuse(name, error.what());
  }
  if (chosen == verbs.end()) return refuse(name, "needs a verb: " + names());
  try {
    return actions[static_cast<std::size_t>(chosen - verbs.begin())]();
  } catch (const Refusal& refusal) {
    return refuse(name, refusal.problem);
  }
}

}  // namespace quorate::lab
