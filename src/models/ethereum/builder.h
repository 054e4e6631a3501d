// Executes a block and appends it to the store. It does not know who chose the transactions, or how that was
// agreed: a log does so today, and a chain can do the same.
#pragma once

#include <functional>
#include <vector>

#include "models/ethereum/genesis.h"
#include "models/ethereum/store.h"

namespace quorate::models::ethereum {

// For a node's pool. Neither changes what a block becomes, and both may be null.
struct PoolHooks {
  std::function<const Transaction*(const Hash&)> known;  // one whose sender was recovered before
  std::function<void(const Address& sender)> executed;
};

// Block 0, of an empty store.
Stepwise<bool> found(Store& store, Genesis genesis, Pace& pace);

// `header` is a successor() of the last block. A transaction that is not valid in its place is left out, and
// the result tells why. Without a valid one there is no block.
Stepwise<std::vector<Refusal>> append_block(Store& store, Header header, std::vector<Bytes> transactions,
                                            const PoolHooks& hooks, Pace& pace);

}  // namespace quorate::models::ethereum
