// A witness cuts its log only behind what every full voter has. An entry may be on the disks of the leader
// and the witness alone, and when that leader dies, the witness is where the others get it.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/entry.h"

namespace quorate::replica {

class Tail {
 public:
  explicit Tail(std::uint64_t most_bytes) : most_bytes_(most_bytes) {}

  void committed(const Entry& entry) { bytes_ += entry.payload.size() + 32; }
  void flushed(SnapshotMeta meta) { held_.emplace_back(std::move(meta), bytes_); }

  // Where the log may be cut now. A member that lacks more than the bound needs a state from a full member.
  [[nodiscard]] std::optional<SnapshotMeta> release(Index all_have) {
    std::optional<SnapshotMeta> cut;
    while (!held_.empty() && (held_.front().first.index <= all_have || overflows(held_.front().second))) {
      cut = std::move(held_.front().first);
      cut_bytes_ = held_.front().second;
      held_.pop_front();
    }
    // A node whose log is too large flushes again and again at one index.
    if (held_.size() > 1 && held_.back().second == held_[held_.size() - 2].second)
      held_.erase(held_.end() - 2);
    return cut;
  }

 private:
  // After a start the first mark stands at the end of the whole tail. A cut there at once would leave
  // nothing.
  [[nodiscard]] bool overflows(std::uint64_t mark) const {
    const std::uint64_t held = bytes_ - cut_bytes_;
    return held >= most_bytes_ && (bytes_ - mark >= most_bytes_ / 2 || held >= 2 * most_bytes_);
  }

  std::uint64_t most_bytes_;
  std::uint64_t bytes_ = 0;
  std::uint64_t cut_bytes_ = 0;                              // of those
  std::deque<std::pair<SnapshotMeta, std::uint64_t>> held_;  // with the bytes up to each
};

}  // namespace quorate::replica
