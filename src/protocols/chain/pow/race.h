// Miners on the terms that the papers on attacks assume: each has a share of all hash power, finds blocks at
// random times, and the target never changes. They check and follow blocks like any other node.
#pragma once

#include <cstdint>
#include <memory>

#include "core/chain.h"

namespace quorate::pow {

struct Race {
  double share = 1;                 // of all hash power
  std::uint64_t confirmations = 1;  // a block is final when it and those on top are so many
  double gamma = 0;                 // the chance that it changes to a later block of equal work
};

[[nodiscard]] std::unique_ptr<chain::Protocol> make_racer(const chain::Settings& settings, Race race);

// Begins with one secret block that holds `back`. Shows its chain once the others' first block is final and
// its own chain is longer (Rosenfeld, "Analysis of Hashrate-Based Double Spending", 2014).
[[nodiscard]] std::unique_ptr<chain::Protocol> make_double_spender(const chain::Settings& settings, Race race,
                                                                   const chain::Transaction& back);

// Hides its blocks, and shows them only to undo the others' (Eyal, Sirer, "Majority Is Not Enough", 2014).
[[nodiscard]] std::unique_ptr<chain::Protocol> make_selfish_pool(const chain::Settings& settings, Race race);

}  // namespace quorate::pow
