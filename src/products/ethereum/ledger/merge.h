// One state of a chain from those of its surviving nodes, for a recovery or a backup without the network.
#pragma once

#include <cstdint>
#include <set>

#include "ethereum/ledger/abi.h"
#include "recovery/hooks.h"

namespace quorate::ledger {

// A node with this record was recovered, and has heard of no other node since. It does not wait for one.
inline constexpr const char* alone_record = "ledger/alone";

// Takes the state with the latest final block, and the later blocks of all copies.
[[nodiscard]] std::expected<recovery::Findings, std::string> merge_copies(
    std::span<const recovery::StateCopy> copies, storage::Engine& into);

[[nodiscard]] std::uint64_t highest_block_in(const storage::Reader& state);  // final or not
// Those that have a vote after the last final block, and the candidates that would get one.
[[nodiscard]] std::set<Address> validators_in(const storage::Reader& state);

}  // namespace quorate::ledger
