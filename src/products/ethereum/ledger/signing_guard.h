// Keeps a validator from contradicting what its key has signed on another disk.
//
// A validator's records say what it has signed. A node that has the key and not those records may be the
// validator's replacement. If it began on a chain of its own, it would sign a second block or vote for a
// height, and lose the stake. So it signs nothing until it hears a majority of the nodes, has their chain,
// and one of these holds:
//
//  - The chain's last blocks were made after this start, so its key can not have signed anything about them.
//  - The chain has no block at all, and this node is one of its founders.
//  - The chain has stood still for long. Then nobody else produces blocks, and none is on its way.
#pragma once

#include <cstdint>
#include <optional>

#include "chain/follower.h"

namespace quorate::ledger {

class SigningGuard {
 public:
  struct Terms {
    std::uint64_t started_ms = 0;  // by the clock of the blocks
    std::uint64_t block_ms = 0;
    std::size_t members = 0;  // nodes of the chain
    bool founder = false;
  };
  explicit SigningGuard(const Terms& terms) : terms_(terms) {}

  // To be called now and then, until it returns true.
  [[nodiscard]] bool allows(const chain::Follower& follower, Instant now);

 private:
  [[nodiscard]] bool ends_with_new_blocks(const chain::Ledger& tree) const;

  Terms terms_;
  std::uint64_t height_ = 0;
  std::optional<Instant> still_since_;  // at that height, and in touch with a majority
};

}  // namespace quorate::ledger
