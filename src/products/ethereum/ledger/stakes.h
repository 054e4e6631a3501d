// The contract that holds the stakes (contracts/Stakes.sol), as a chain and its tools use it.
#pragma once

#include <optional>
#include <vector>

#include "chain/block.h"
#include "ethereum/ledger/abi.h"
#include "ethereum/model/genesis.h"

namespace quorate::ledger {

inline constexpr std::size_t most_candidates = 100;
inline constexpr std::uint64_t most_weight = std::uint64_t{1} << 54U;

[[nodiscard]] inline Address stakes_address() { return Address::of(Word(0x1000)); }
[[nodiscard]] inline NodeId name_of(const Address& producer) { return NodeId(producer.word().low()); }

struct Holder {
  Word stake;
  Address choice;
  Word leaving;
  std::uint64_t free_at = 0;  // seconds since 1970
  bool stands = false;
  bool slashed = false;

  [[nodiscard]] static std::string question(const Address& account);
  [[nodiscard]] static Holder of(std::string_view answer);
};

struct Candidate {
  Address address;
  std::uint64_t weight = 0;
  Word votes;
  std::uint64_t missed = 0;
};

[[nodiscard]] Holder holder_in(const model::Source& state, const Address& account);
[[nodiscard]] std::vector<Candidate> candidates_in(const model::Source& state);  // by their names
[[nodiscard]] chain::Stakes stakes_in(const model::Source& state);

// Tells the contract what a block's header says. It takes a few microseconds for each name.
void tell_stakes(model::World& world, const chain::Block& block, const chain::Tally& tally, bool delegates);

// As if the holder had called unstake() with all that it has in `state`, at that time in seconds.
void unstake_all(model::World& world, const model::Source& state, const Address& holder, std::uint64_t time);

// The contract with the first validators. Nothing: it refuses one of them.
[[nodiscard]] std::optional<model::Genesis::Allocation> first_stakes(const model::Terms& terms);

}  // namespace quorate::ledger
