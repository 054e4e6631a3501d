#include "node/space.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace quorate::node {
namespace {

constexpr std::uint64_t bytes_between_looks = 1U << 20U;

}  // namespace

// The log is shared, and cut only in front of what every keyspace has in its state. One in which little
// happens would hold all that the others wrote since: it is asked for a checkpoint out of turn.
void Space::bound_log() {
  const auto log = io_->log_stats();
  if (log.live_bytes <= config_->log_bytes || log.oldest_keyspace.none()) return;
  if (const auto its = stateful_->find(log.oldest_keyspace); its != stateful_->end())
    return its->second->checkpoint();
  const auto holder = keyspaces_->find(log.oldest_keyspace);
  if (holder != keyspaces_->end() && holder->second->seated()) checkpoint_sleepers();
  if (holder != keyspaces_->end()) return holder->second->checkpoint();
  if (std::exchange(stranger_, log.oldest_keyspace) == log.oldest_keyspace) return;
  const char* which = config_->spent ? "whose replica has stopped, or that is not in the configuration"
                                     : "that is not in the configuration";
  tap_->say(Tap::Level::warning,
            fmt::format("the log keeps {} bytes for a keyspace {} (id {}): it can not be cut", log.live_bytes,
                        which, log.oldest_keyspace.value));
}

// Thousands may hold the same old segment, and one at each look would take too long.
void Space::checkpoint_sleepers() {
  int left = 64;
  for (const auto& [id, keyspace] : *keyspaces_) {
    if (!keyspace->asleep()) continue;
    if (const auto status = keyspace->status(); status.flushed == status.applied) continue;
    keyspace->checkpoint();
    if (--left == 0) return;
  }
}

bool Space::logged(std::size_t bytes) {
  const std::uint64_t before = unseen_.fetch_add(bytes);
  return before < bytes_between_looks && before + bytes >= bytes_between_looks;
}

// A disk can fill up between two looks of the clock. A whole look stops all lanes, so it waits for the clock
// while ten times as much is free as is wanted.
bool Space::watch_as_the_log_grows() {
  if (unseen_ < bytes_between_looks) return false;
  unseen_ = 0;
  if (const auto space = io_->space(); space && !pressed_ && !low_ && space->free / 10 > wanted_)
    return false;
  watch(false);
  return pressed_;
}

// What is buffered for the state will take its space at the next flush. Before the node gives up on the disk
// it flushes everything, since that is what makes the log shorter; by the next look of the clock that must
// have helped.
void Space::watch(bool flush_had_time) {
  const auto space = io_->space();
  if (!space) return;
  lanes_->gather();
  free_bytes_ = space->free;
  const std::uint64_t reserve = std::min(config_->reserve_bytes, space->total / 8);
  exhausted_ = space->free < reserve / 2;
  std::uint64_t wanted = reserve;
  for (const auto& [id, keyspace] : *keyspaces_) wanted += keyspace->bytes_unflushed();
  for (const auto& [id, group] : *stateful_) wanted += group->state().bytes_unflushed();
  wanted_ = wanted;
  const bool pressed = space->free < wanted;
  if (pressed && !pressed_) {
    for (const auto& [id, keyspace] : *keyspaces_) keyspace->checkpoint();
    for (const auto& [id, group] : *stateful_) group->checkpoint();
  }
  const bool low = space->free < reserve / 4 * 3 || (pressed && pressed_ && (flush_had_time || low_));
  if (flush_had_time || pressed) pressed_ = pressed;
  if (std::exchange(low_, low) == low) return;
  if (low) {
    tap_->say(Tap::Level::error,
              fmt::format("the disk is nearly full: {} MiB are free, {} MiB are wanted; new data is refused",
                          space->free >> 20U, wanted >> 20U));
  } else {
    tap_->say(Tap::Level::info, fmt::format("the disk has room again: {} MiB are free", space->free >> 20U));
  }
}

std::uint64_t Space::bytes_on_disk() const {
  std::uint64_t total = io_->log_stats().live_bytes;
  for (const auto& [id, keyspace] : *keyspaces_) total += keyspace->engine().bytes_on_disk();
  for (const auto& [id, group] : *stateful_) total += group->state().bytes_on_disk();
  return total;
}

}  // namespace quorate::node
