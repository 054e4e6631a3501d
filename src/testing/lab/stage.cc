#include "lab/stage.h"

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include <fmt/format.h>

#include "lab/scenarios.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

std::string contents_of(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(in), {}};
  if (!in) throw Refusal{"cannot read " + file};
  return text;
}

bool looks_like_a_trace(const std::string& text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  return first != std::string::npos && text[first] == '[';
}

// An expectation that fails is no mistake in the text: the run up to there can be drawn.
void refuse_mistakes(const Wanted& scenario, const sim::ScenarioResult& played) {
  if (!played.failed() && played.story.cast.empty())
    throw Refusal{scenario.name + " starts no node; quorate lab run raft --commands prints an example"};
  if (!played.failed() || (played.mistakes.front().contains(" FAILED ") && !played.story.cast.empty()))
    return;
  std::string told = "the scenario has mistakes:";
  for (const std::string& mistake : played.mistakes) told += "\n  " + scenario.name + ", " + mistake;
  throw Refusal{told + "\ndocs/guide/scenarios.md describes all commands."};
}

struct Cut {
  std::string text;
  std::string why;
};

// The scenario up to the line of `mistake`, which reads "line 7: why".
Cut cut_at(const std::string& scenario, const std::string& mistake) {
  const std::size_t number = std::stoul(mistake.substr(mistake.find(' ')));
  std::istringstream lines(scenario);
  std::string text;
  std::string line;
  for (std::size_t i = 0; i < number && std::getline(lines, line); ++i) text += line + "\n";
  line.erase(line.find_last_not_of(" \t\r") + 1).erase(0, line.find_first_not_of(" \t"));
  return {text, fmt::format("line {}, \"{}\"{}", number, line, mistake.substr(mistake.find(':')))};
}

}  // namespace

Wanted find_wanted(const std::string& what, Room room) {
  std::error_code error;
  if (std::filesystem::is_regular_file(what, error)) {
    std::string text = contents_of(what);
    const bool trace = looks_like_a_trace(text);
    return {std::filesystem::path(what).stem().string(), std::move(text), trace, what};
  }
  std::string similar;
  for (const Scenario& scenario : scenarios()) {
    if (scenario.name == what) return {what, std::string(scenario.text)};
    if (scenario.name.find(what) != std::string_view::npos) similar += "\n  " + std::string(scenario.name);
  }
  if (auto calm = calm_scenario(what, room)) return {what, std::move(*calm)};
  throw Refusal{"there is no file, protocol or scenario '" + what + "'; " +
                (similar.empty() ? "quorate lab run lists the scenarios, and quorate lab list the protocols"
                                 : "do you mean:" + similar)};
}

Played play(const Wanted& scenario, sim::Trace* trace) {
  sim::ScenarioResult played = sim::run_scenario(scenario.text);
  refuse_mistakes(scenario, played);
  const auto [text, unmet] =
      played.failed() ? cut_at(scenario.text, played.mistakes.front()) : Cut{scenario.text, {}};
  if (trace != nullptr)
    sim::Trace::Line(*trace, {}, "run")
        .field("title", scenario.name)
        .field("repeat", "quorate lab show " + (scenario.file.empty() ? scenario.name : scenario.file));
  if (trace != nullptr || played.failed()) played = sim::run_scenario(text, trace);
  if (trace != nullptr && !unmet.empty()) sim::Trace::Line(*trace, {}, "unmet").field("what", unmet);
  std::erase_if(played.story.happenings,
                [](const sim::Happening& each) { return each.text.starts_with("Receipt "); });
  return {std::move(played.story), unmet};
}

}  // namespace quorate::lab
