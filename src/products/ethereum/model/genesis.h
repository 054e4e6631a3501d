// What a ledger begins with.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ethereum/model/block.h"

namespace quorate::models::ethereum {

// A transaction's gas bounds its memory and its longest step, and a block's gas bounds a transaction's.
inline constexpr std::uint64_t most_gas_limit = 100'000'000;

// What the nodes of a chain must agree on: config.quorate of genesis.json. 0: it is not given.
struct Terms {
  std::uint64_t block_ms = 0;
  std::uint64_t depth = 0;
  std::uint64_t seats = 0;
  std::uint64_t missed_turns = 0;
  std::uint64_t unbonding_seconds = 0;
  Word minimum_stake = {};
  std::map<Address, Word> validators = {};
  std::set<std::pair<std::uint64_t, Address>> dismissals = {};  // from which block on, and whom
};

struct Genesis {
  struct Allocation {
    Word balance = {};
    std::uint64_t nonce = 0;
    std::string code = {};
    std::map<Word, Word> storage = {};
  };
  std::uint64_t chain_id = 0;
  Header header;  // of block 0, without its roots
  std::map<Address, Allocation> accounts;
  std::optional<Terms> terms;  // no part of its encoding: a log has no use for them

  // Why no ledger can begin with it, in the names of genesis.json. Empty: one can.
  [[nodiscard]] std::string flaw() const;
  [[nodiscard]] std::string encoded() const;
  [[nodiscard]] static std::optional<Genesis> decode(std::string_view encoded);  // only one without a flaw
};

// The first accounts of Hardhat and Anvil, which tutorials use. Everybody knows their keys.
[[nodiscard]] std::vector<SecretKey> development_keys();
[[nodiscard]] Genesis development_genesis();  // each of them has 10,000 ether

}  // namespace quorate::models::ethereum
