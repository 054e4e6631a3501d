// Protocols with the settings of a published experiment, where those differ from the server's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/chain.h"
#include "core/replicated_log.h"

namespace quorate::registry {

// Raft whose election timeouts always vary by `range`.
[[nodiscard]] replicated_log::Factory raft_as_published(Duration range, bool pre_vote = false);

// Multi-Paxos that chooses a value with `accept_quorum` acceptors.
[[nodiscard]] replicated_log::Factory flexible_paxos(std::size_t accept_quorum);

// Miners of proof of work with a share of all hash power, under a target that never changes. See
// chain/pow/race.h.
[[nodiscard]] chain::Factory honest_miner(double share, std::uint64_t confirmations, double gamma = 0);
[[nodiscard]] chain::Factory double_spender(double share, std::uint64_t confirmations,
                                            const chain::Transaction& back);
[[nodiscard]] chain::Factory selfish_pool(double share);

struct Accrual {
  std::uint64_t mistakes = 0;  // suspicions of the living node
  Duration detection{};        // from its last heartbeat until it is suspected
};
// The phi detector for exponential gaps watches a node. The node crashes after heartbeats with these `gaps`.
[[nodiscard]] Accrual watch_by_accrual(double threshold, std::span<const Duration> gaps);

}  // namespace quorate::registry
