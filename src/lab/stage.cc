#include "lab/stage.h"

#include <filesystem>
#include <fstream>
#include <iterator>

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

}  // namespace

Wanted find_wanted(const std::string& what) {
  std::error_code error;
  if (std::filesystem::is_regular_file(what, error)) {
    std::string text = contents_of(what);
    const bool trace = looks_like_a_trace(text);
    return {std::filesystem::path(what).stem().string(), std::move(text), trace};
  }
  std::string similar;
  for (const Scenario& scenario : scenarios()) {
    if (scenario.name == what) return {what, std::string(scenario.text)};
    if (scenario.name.find(what) != std::string_view::npos) similar += "\n  " + std::string(scenario.name);
  }
  if (auto calm = calm_scenario(what)) return {what, std::move(*calm)};
  throw Refusal{"there is no file, protocol or scenario '" + what + "'; " +
                (similar.empty() ? "quorate lab run lists the scenarios, and quorate lab list the protocols"
                                 : "do you mean:" + similar)};
}

sim::Story play(const Wanted& scenario, sim::Trace* trace) {
  if (trace != nullptr)
    sim::Trace::Line(*trace, {}, "run")
        .field("title", scenario.name)
        .field("repeat", "quorate lab run " + scenario.name);
  sim::ScenarioResult played = sim::run_scenario(scenario.text, trace);
  std::erase_if(played.story.happenings,
                [](const sim::Happening& each) { return each.text.starts_with("Receipt "); });
  if (!played.failed() && played.story.cast.empty())
    throw Refusal{scenario.name + " starts no node; quorate lab run raft --commands prints an example"};
  if (!played.failed()) return std::move(played.story);
  std::string told = "the scenario has mistakes:";
  for (const std::string& mistake : played.mistakes) told += "\n  " + scenario.name + ", " + mistake;
  throw Refusal{told + "\ndocs/guide/scenarios.md describes all commands."};
}

}  // namespace quorate::lab
