#include "ethereum/ledger/signing_guard.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::ledger {
namespace {

constexpr std::uint64_t new_blocks_needed =
    5;  // so that the latest checkpoint of proof of stake is among them
constexpr std::uint64_t slots_of_standstill = 30;
constexpr Duration least_standstill = 5s;

}  // namespace

bool SigningGuard::ends_with_new_blocks(const chain::Ledger& tree) const {
  if (tree.height() == 0) return false;
  const std::uint64_t first = tree.height() - std::min(tree.height(), new_blocks_needed) + 1;
  // The tree begins with the last executed block. That one is final, so nothing in front of it is signed any
  // more.
  return tree.known_at(std::max(first, tree.base())).block.time > terms_.started_ms;
}

bool SigningGuard::allows(const chain::Follower& follower, Instant now) {
  const std::size_t heard = 1 + follower.heard_of(now);
  const std::uint64_t height = follower.tree().height();
  const bool informed =
      2 * heard > terms_.members && !follower.catching_up(now) && !follower.expects_blocks(now);
  if (std::exchange(height_, height) != height || !informed) still_since_.reset();
  if (!informed) return false;
  if (!still_since_) still_since_ = now;
  // Founders that have lost their disks together must have time to hear of the chain from another.
  if (height == 0 && terms_.founder && (heard >= terms_.members || now - *still_since_ > least_standstill))
    return true;
  const Duration standstill = std::chrono::milliseconds(slots_of_standstill * terms_.block_ms);
  return ends_with_new_blocks(follower.tree()) ||
         now - *still_since_ > std::max(standstill, least_standstill);
}

}  // namespace quorate::ledger
