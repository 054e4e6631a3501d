// The protocols of chains, as a ledger runs them (src/products/ethereum/ledger).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "core/entry.h"

namespace quorate::chain {
class Follower;
class Host;
struct Settings;
}  // namespace quorate::chain

namespace quorate::registry {

struct Chain {
  enum class Power : std::uint8_t { work, stake, votes };  // what lets a node make blocks

  const char* name;
  Power power;
  std::unique_ptr<chain::Follower> (*make)(const chain::Settings& settings, const Recovered& recovered,
                                           chain::Host& host);
};

[[nodiscard]] std::span<const Chain> chains();
[[nodiscard]] const Chain* find_chain(std::string_view name);  // null if there is none

}  // namespace quorate::registry
