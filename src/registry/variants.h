// Protocols with the settings of a published experiment, where those differ from the server's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/replicated_log.h"

namespace quorate::registry {

// Raft without pre-vote, whose election timeouts always vary by `range`.
[[nodiscard]] replicated_log::Factory raft_as_published(Duration range);

// Multi-Paxos that chooses a value with `accept_quorum` acceptors.
[[nodiscard]] replicated_log::Factory flexible_paxos(std::size_t accept_quorum);

struct Accrual {
  std::uint64_t mistakes = 0;  // suspicions of the living node
  Duration detection{};        // from its last heartbeat until it is suspected
};
// The phi detector for exponential gaps watches a node. The node crashes after heartbeats with these `gaps`.
[[nodiscard]] Accrual watch_by_accrual(double threshold, std::span<const Duration> gaps);

}  // namespace quorate::registry
