// How a producer of blocks tries to spend a coin twice.
#pragma once

#include <cstdint>
#include <string>

#include "chain/ledger.h"

namespace quorate::chain {

// Pays a merchant in `block`, and returns a rival block that gives the same coin back to the producer. In
// every third slot the rival holds both payments, so honest nodes must refuse it.
[[nodiscard]] inline Block spend_twice(Block& block, std::uint64_t slot) {
  const std::string name = to_string(block.producer) + "/" + std::to_string(slot);
  const Bytes coin = Bytes::copy("genesis/cheat/" + name);
  Block rival = block;
  block.transactions.push_back({coin, Bytes::copy("merchant/" + name)});
  if (slot % 3 == 0) rival = block;
  rival.transactions.push_back({coin, Bytes::copy("back/" + name)});
  return rival;
}

}  // namespace quorate::chain
