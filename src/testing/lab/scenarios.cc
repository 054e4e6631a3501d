#include "lab/scenarios.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>

#include "registry/registry.h"
#include "registry/standalone.h"

namespace quorate::lab {
namespace {

// By the family's factory, in the order of Standalone::Factory. {0} is the protocol, {1} how many nodes
// survive one faulty one.
constexpr std::array<std::string_view, 5> families{
    "agreement {0}\nnodes {1}\npropose 1 1\npropose 2 0\npropose 3 1\nsettle\n",
    "commit {0}\nnodes 3\nbegin 1 1,2,3\nsettle\n",
    "gossip {0}\nnodes 3\npublish 1 colour blue\ntimeout 1\nsettle\ntimeout 2\nsettle\ntimeout 3\nsettle\n",
    "simulate {0} nodes={1} faulty=1 traitors=0 faults=none\nseed 1\n",
    "simulate {0} nodes={1} faulty=1 traitors=0 faults=none\nseed 1\n",
};
// Gossip shows its curve only among many. Above 100 nodes the arena publishes one piece of news.
constexpr std::string_view of_a_crowd = "simulate {0} nodes=120 faults=none\nseed 1\n";
constexpr std::string_view of_members = "simulate {0} nodes=50 faulty=1 faults=stop\nseed 1\n";
constexpr std::string_view of_a_log =
    "protocol {0}\nnodes 3\n# The nodes elect a leader.\nelect\n# A command is committed.\npropose leader "
    "hello\nsettle\n";

}  // namespace

std::optional<std::string> calm_scenario(std::string_view protocol, Room room) {
  if (const Standalone* alone = registry::find_standalone(protocol)) {
    // Only the arena provides keys, traitors and changing members.
    const bool simulated = alone->tells_members || alone->signs || alone->assumes.traitors;
    std::string_view text = simulated ? families.back() : families[alone->make.index()];
    if (room == Room::page && std::holds_alternative<dissemination::Factory>(alone->make))
      text = alone->tells_members ? of_members : of_a_crowd;
    return fmt::format(fmt::runtime("# {2}\n" + std::string(text)), protocol, alone->nodes_for(1),
                       alone->title);
  }
  const auto log = registry::find(protocol);
  if (!log) return std::nullopt;
  return fmt::format(fmt::runtime("# {0}\n" + std::string(of_a_log)), protocol);
}

std::string first_sentence(std::string_view scenario) {
  std::string text;
  std::istringstream lines{std::string(scenario)};
  for (std::string line; std::getline(lines, line) && line.starts_with("# ");)
    text += (text.empty() ? "" : " ") + line.substr(2);
  return text.substr(0, text.find(". "));
}

std::string commands_of(std::string_view scenario) {
  std::string out;
  bool output = false;
  std::istringstream lines{std::string(scenario)};
  for (std::string line; std::getline(lines, line);) {
    if (line == "----") output = true;
    if (!output) out += line + "\n";
    if (line.empty()) output = false;
  }
  return out;
}

}  // namespace quorate::lab
