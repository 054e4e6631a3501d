// `quorate lab run`.
#include <memory>

#include <fmt/format.h>

#include "lab/scenarios.h"
#include "lab/stage.h"
#include "lab/text.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct RunAsked {
  std::string what;
  std::string diagram = "lanes";
  bool commands = false;
};

int list_scenarios() {
  for (const Scenario& each : scenarios())
    fmt::print("{}\n{}", each.name, wrapped("    ", first_sentence(each.text)));
  fmt::print("\nYou can also run any protocol of quorate lab list, or a file of your own.\n");
  return 0;
}

// A certificate or a chain of blocks would fill the screen. The page of `lab show` has the whole text.
void fit_terminal(sim::Happening& row) {
  constexpr std::size_t longest = 110;
  if (row.kind == sim::Happening::Kind::chapter) {
    row.text = wrapped("", row.text);
    row.text.pop_back();
  } else if (row.text.size() > longest) {
    row.text = row.text.substr(0, row.text.rfind(' ', longest)) + " ...";
  }
}

int draw_run(const RunAsked& asked) {
  if (asked.what.empty()) return list_scenarios();
  const Wanted wanted = find_wanted(asked.what);
  if (wanted.is_trace) throw Refusal{asked.what + " is a trace: quorate lab show opens it"};
  if (asked.commands) {
    fmt::print("{}", commands_of(wanted.text));
    return 0;
  }
  auto [story, unmet] = play(wanted);
  for (sim::Happening& each : story.happenings) {
    if (asked.diagram == "lanes") fit_terminal(each);
  }
  fmt::print("{}", sim::draw(story, asked.diagram));
  if (unmet.empty()) return 0;
  fmt::print("\nThe drawing ends at {}\n", unmet);
  return 1;
}

}  // namespace

Action define_run(CLI::App& app) {
  const auto asked = std::make_shared<RunAsked>();
  app.add_option("WHAT", asked->what,
                 "a scenario, a protocol, or a file; without it, all scenarios are listed");
  app.add_option("--diagram", asked->diagram, "lanes for a terminal, or mermaid for documents")
      ->capture_default_str()
      ->check(CLI::IsMember({"lanes", "mermaid"}));
  app.add_flag("--commands", asked->commands, "print the scenario's text instead, as a start for your own");
  return [asked] { return draw_run(*asked); };
}

}  // namespace quorate::lab
