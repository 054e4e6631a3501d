// The record of a snapshot says what the log said up to there: the epoch of its last entry, and the members.
// A wrong one harms only a node that starts from it or is sent it, which may be never.
#pragma once

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "core/entry.h"

namespace quorate::sim {

class SnapshotJudge {
 public:
  // In the order of the log.
  void committed(const Entry& entry) {
    if (epochs_.empty() || epochs_.rbegin()->second != entry.epoch) epochs_[entry.index] = entry.epoch;
    last_ = entry.index;
  }
  void changed(Index at, const Membership& membership) { memberships_[at] = membership; }
  void log_given_up() { given_up_ = true; }  // by any node

  // `one_epoch`: an entry has the same epoch at all nodes.
  [[nodiscard]] std::optional<std::string> recorded(NodeId node, const SnapshotMeta& meta,
                                                    bool one_epoch) const {
    if (meta.index.none() || meta.index > last_) return std::nullopt;
    if (auto wrong = one_epoch ? epoch_of(node, meta) : std::nullopt) return wrong;
    const Membership* members = as_of(memberships_, meta.index);
    if (members != nullptr && *members != meta.membership && !replayed_with(meta))
      return fmt::format("node {} records a snapshot at {} with other members than the log has there",
                         node.value, meta.index.value);
    return std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> epoch_of(NodeId node, const SnapshotMeta& meta) const {
    const Epoch* epoch = meta.index > last_ ? nullptr : as_of(epochs_, meta.index);
    if (epoch == nullptr || *epoch == meta.epoch) return std::nullopt;
    return fmt::format("node {} records a snapshot at {} with epoch {}, and that entry has {}", node.value,
                       meta.index.value, meta.epoch.value, epoch->value);
  }

 private:
  // A node that lost its state does not know the first members. It replays the log with the last that it
  // knew, until the first change. Those are committed too, so they are safe to go by.
  [[nodiscard]] bool replayed_with(const SnapshotMeta& meta) const {
    const bool unchanged = memberships_.upper_bound(meta.index) == std::next(memberships_.begin());
    return given_up_ && unchanged && std::ranges::any_of(memberships_, [&](const auto& each) {
             return each.second == meta.membership;
           });
  }

  template <class T>
  static const T* as_of(const std::map<Index, T>& history, Index index) {
    const auto behind = history.upper_bound(index);
    return behind == history.begin() ? nullptr : &std::prev(behind)->second;
  }

  std::map<Index, Epoch> epochs_;  // where each begins
  std::map<Index, Membership> memberships_;
  Index last_;
  bool given_up_ = false;
};

}  // namespace quorate::sim
