// What a leader knows of one learner: a follower, or an observer, who does not vote. (ZooKeeper's
// LearnerHandler.)
//
//   asked      it is not known where its history ends: it was asked, and will say so
//   diff       that was in the leader's: one message at a time, until it has taken the first
//   stream     it has a prefix of the leader's history: proposals are on their way, up to a bound
//   snapshot   what it needs was cut away: nothing until the host has brought it a state
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/ids.h"
#include "core/time.h"
#include "replog/zab/messages.h"

namespace quorate::zab {

// Where each message ends that is on its way, oldest first; a ring.
class InFlight {
 public:
  explicit InFlight(std::size_t capacity) : ends_(capacity == 0 ? 1 : capacity) {}
  [[nodiscard]] bool full() const { return count_ == ends_.size(); }
  void add(Index end) { ends_[(first_ + count_++) % ends_.size()] = end; }  // unless it is full
  void acknowledged(Index upto) {
    while (count_ != 0 && ends_[first_] <= upto) {
      first_ = (first_ + 1) % ends_.size();
      --count_;
    }
  }
  void clear() { count_ = 0; }
  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] Index at(std::size_t i) const { return ends_[(first_ + i) % ends_.size()]; }  // 0: the oldest

 private:
  std::vector<Index> ends_;
  std::size_t first_ = 0;
  std::size_t count_ = 0;
};

struct Learner {
  enum class Flow : std::uint8_t { asked, diff, stream, snapshot };

  Learner(NodeId who, std::size_t max_inflight, Instant now) : id(who), inflight(max_inflight), heard(now) {}

  NodeId id;

  // Of its AckEpoch.
  bool promised = false;
  bool abstains = false;
  Epoch current_epoch;
  Zxid zxid;

  Flow flow = Flow::asked;
  Index match;           // it has the leader's history up to here, durably
  bool current = false;  // and the leader's epoch as its currentEpoch: it counts
  Index next;            // to be sent
  InFlight inflight;
  std::optional<Index> resent_behind;  // since the last tick
  bool advanced = false;               // since the last tick
  bool snapshot_tried = false;         // since the last tick
  Index commit_sent;

  Instant heard;
  bool forgiven = false;          // since then: the leader stood still, which is not held against it
  std::uint64_t acked_round = 0;  // of pings
  Instant acked_sent = Instant::min();
  std::optional<Instant> leaving;  // no member any more: served until then, or until it knows
  Index committed;                 // as it said, being none
};

}  // namespace quorate::zab
