// What the experiments on replicated logs share.
#pragma once

#include "core/replicated_log.h"
#include "lab/experiment.h"

namespace quorate::lab {

using LogExperiment = Experiment<replicated_log::Protocol>;

// For `node`, counted from 0, among `nodes` voters.
inline replicated_log::Settings voter_settings(std::uint32_t node, std::uint32_t nodes) {
  replicated_log::Settings settings;
  settings.self = NodeId(node + 1);
  for (const NodeId member : members_of(nodes)) settings.initial.members.push_back({member, Role::voter, {}});
  return settings;
}

inline bool begins_to_lead(std::uint32_t node, const replicated_log::Event& event) {
  const auto* changed = std::get_if<replicated_log::LeaderChanged>(&event);
  return changed != nullptr && changed->leader == NodeId(node + 1);
}

inline std::size_t commands_in(const replicated_log::Event& event) {
  const auto* committed = std::get_if<replicated_log::Committed>(&event);
  if (committed == nullptr) return 0;
  return static_cast<std::size_t>(
      std::ranges::count(committed->entries, EntryKind::payload, &quorate::Entry::kind));
}

}  // namespace quorate::lab
