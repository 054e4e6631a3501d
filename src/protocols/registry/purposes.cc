#include "registry/purposes.h"

#include <algorithm>
#include <array>
#include <utility>

namespace quorate::registry {

// Those that stand by themselves say it in their own entry.
std::string_view use_when(const Descriptor& protocol) {
  static constexpr auto purposes = std::to_array<std::pair<std::string_view, std::string_view>>({
      {"raft", "you need a replicated log and have no special demands"},
      {"paxos", "you want to study Paxos as published, and speed does not matter"},
      {"multi_paxos", "messages are often lost or late, and commands must not wait behind a gap"},
      {"zab", "you serve ZooKeeper clients and want the protocol that ZooKeeper uses"},
  });
  const auto at = std::ranges::find(purposes, protocol.name, [](const auto& each) { return each.first; });
  return at == purposes.end() ? "" : at->second;
}

std::string_view faults_of(const Descriptor& protocol) {
  return protocol.faults == FaultModel::byzantine ? "nodes that lie" : "nodes that crash and come back";
}

std::string_view faults_of(const Standalone& protocol) {
  if (protocol.assumes.traitors) return "nodes that lie";
  return protocol.assumes.recovery ? "nodes that crash and come back" : "nodes that stop";
}

}  // namespace quorate::registry
