// The keys of what a node of Multi-Paxos makes durable beside its log.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

#include "core/entry.h"
#include "core/ids.h"

namespace quorate::multi_paxos {

inline constexpr const char* promised_key = "multi_paxos/promised";  // Ballot
inline constexpr const char* again_key = "multi_paxos/again";        // std::vector<Acceptor::Again>
inline constexpr const char* decided_key = "multi_paxos/decided";    // Acceptor::Prefix
// The membership a node began with: a later start must not take another one from its settings.
inline constexpr const char* initial_key = "multi_paxos/initial";

// The node's log was damaged, and it forgot votes: of ballots below this round (rejoin.cc).
inline constexpr const char* lost_key = "multi_paxos/lost";  // Epoch

// The smallest quorum of phase 2 that a proposer has named (quorums.h). Missing: all named a majority.
inline constexpr const char* quorum_key = "multi_paxos/quorum";  // std::uint64_t

// A Vote in a slot behind a gap.
inline constexpr std::string_view ahead_prefix = "multi_paxos/slot/";
inline RecordKey ahead_key(Index slot) { return std::string(ahead_prefix) + to_string(slot); }
inline std::optional<Index> slot_of(const RecordKey& key) {
  if (!key.starts_with(ahead_prefix)) return std::nullopt;
  Index slot;
  const char* end = key.data() + key.size();
  const auto parsed = std::from_chars(key.data() + ahead_prefix.size(), end, slot.value);
  if (parsed.ec != std::errc() || parsed.ptr != end || slot.none()) return std::nullopt;
  return slot;
}

}  // namespace quorate::multi_paxos
