// What a node of a chain is told.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "core/membership.h"
#include "core/time.h"
#include "ethereum/ledger/abi.h"
#include "ethereum/model/genesis.h"
#include "registry/chains.h"

namespace quorate::ledger {

using Power = registry::Chain::Power;

// The same at all nodes.
struct Charter {
  const registry::Chain* chain = nullptr;
  model::Genesis genesis;  // with the contract of the stakes
  model::Terms terms;      // with the defaults filled in
  Hash hash;               // of all but the dismissals: blocks and signatures count on this chain alone

  // The error names the field of genesis.json.
  [[nodiscard]] static std::expected<Charter, std::string> of(const registry::Chain& chain,
                                                              model::Genesis genesis);
  [[nodiscard]] Power power() const { return chain->power; }
  // A node that gets a state needs the blocks behind it, and that state is three reports old.
  [[nodiscard]] std::uint64_t least_kept() const { return 64 + 4 * terms.depth; }
};

struct Setup {
  Charter charter;
  Membership members = {};                           // whom it speaks to; none: the cluster's first members
  std::optional<model::SecretKey> key = {};          // of its validator
  std::optional<Address> miner = {};                 // it mines, for this account
  std::uint64_t hash_rate = 0;                       // a second; 0: as many as one core does
  std::uint64_t keep_blocks = 0;                     // 0: all
  std::function<std::uint64_t(Instant)> clock = {};  // ms since 1970
  bool guards_key = false;  // its key may have signed on another disk: see signing_guard.h
};

}  // namespace quorate::ledger
