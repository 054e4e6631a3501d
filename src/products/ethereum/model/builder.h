// Executes a block and appends it to the store. It does not know who chose the transactions, or how that was
// agreed: by a log, or on a chain.
#pragma once

#include <vector>

#include "ethereum/model/books.h"
#include "ethereum/model/genesis.h"

namespace quorate::models::ethereum {

// Block 0, of an empty store.
Stepwise<bool> found(Store& store, Genesis genesis, Pace& pace);

// `header` is a successor() of the last block. A transaction that is not valid in its place is left out, and
// the result tells why. Without a valid one there is no block, unless `even_empty`.
Stepwise<std::vector<Refusal>> append_block(Store& store, Header header, std::vector<Bytes> transactions,
                                            const PoolHooks& hooks, Pace& pace, bool even_empty = false);

}  // namespace quorate::models::ethereum
