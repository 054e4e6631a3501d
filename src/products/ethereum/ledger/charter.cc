#include "ethereum/ledger/charter.h"

#include <algorithm>

#include <fmt/format.h>

#include "ethereum/ledger/stakes.h"

namespace quorate::ledger {
namespace {

// The defaults go into a chain's hash, so they can never change.
std::string fill_in(model::Terms& terms, const registry::Chain& chain) {
  const bool work = chain.power == Power::work, votes = chain.power == Power::votes;
  // A free seat would go to anybody with the least stake, and counts like any other.
  const std::uint64_t seats = std::clamp<std::size_t>(terms.validators.size(), 1, 21);
  struct Field {
    const char* name;
    std::uint64_t* value;
    bool used;
    std::uint64_t usual, least, most;
  };
  for (const Field& each :
       {Field{"blockMilliseconds", &terms.block_ms, true, work ? 5000U : 1000U, 4, 600'000},
        Field{"depth", &terms.depth, work, 12, 1, 1000},
        Field{"seats", &terms.seats, votes, seats, 1, most_candidates},
        Field{"missedTurns", &terms.missed_turns, votes, 100, 1, UINT32_MAX},
        Field{"unbondingSeconds", &terms.unbonding_seconds, !work, 604'800, 1, UINT32_MAX}}) {
    if (!each.used && *each.value != 0)
      return fmt::format("{} is not for the protocol {}", each.name, chain.name);
    if (!each.used) continue;
    if (*each.value == 0) *each.value = each.usual;
    if (*each.value < each.least || *each.value > each.most)
      return fmt::format("{} must be from {} to {}", each.name, each.least, each.most);
  }
  if (work) {
    if (!terms.dismissals.empty()) return fmt::format("dismissals is not for the protocol {}", chain.name);
    if (terms.validators.empty() && !terms.minimum_stake) return {};
    return fmt::format("{} is not for the protocol {}", terms.minimum_stake ? "minimumStake" : "validators",
                       chain.name);
  }
  if (!terms.minimum_stake) terms.minimum_stake = model::power(10, 18);
  if (terms.validators.empty() || terms.validators.size() > most_candidates)
    return "validators must give from 1 to 100 accounts their first stakes";
  for (const auto& [validator, stake] : terms.validators) {
    if (stake < terms.minimum_stake)
      return "validators has a stake below minimumStake, which is 1 ether by default";
  }
  return {};
}

}  // namespace

std::expected<Charter, std::string> Charter::of(const registry::Chain& chain, model::Genesis genesis) {
  model::Terms terms = genesis.terms.value_or(model::Terms());
  if (const std::string flaw = fill_in(terms, chain); !flaw.empty())
    return std::unexpected("config.quorate." + flaw);
  if (chain.power != Power::work) {
    auto contract = first_stakes(terms);
    if (!contract)
      return std::unexpected(
          "config.quorate.validators must differ in their last 8 bytes, and those must not be 0");
    if (!genesis.accounts.emplace(stakes_address(), *std::move(contract)).second)
      return std::unexpected("alloc must not have the address 0x...1000: the stakes are there");
    if (std::string flaw = genesis.flaw(); !flaw.empty()) return std::unexpected(std::move(flaw));
  } else if (!genesis.header.difficulty || genesis.header.difficulty > std::uint64_t{1} << 40U) {
    return std::unexpected(
        "difficulty must be from 1 to 2^40: the hashes that a block takes, at first and at least");
  }
  if (genesis.header.coinbase != Address())
    return std::unexpected("coinbase must be 0: on a chain the producer of a block gets its tips");
  model::rlp::Writer all;
  all.bytes(chain.name)
      .bytes(genesis.encoded())
      .number(terms.block_ms)
      .number(terms.depth)
      .number(terms.seats);
  return Charter{&chain, std::move(genesis), std::move(terms), model::keccak(all.items())};
}

}  // namespace quorate::ledger
