// What a leader knows of one other member.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "core/ids.h"
#include "core/time.h"

namespace quorate::multi_paxos {

// The slots in which an acceptor has accepted the leader's values: up to one, and ranges behind gaps.
class Acceptance {
 public:
  void add(Index first, Index last) {
    if (first > upto_.next()) {
      auto before = beyond_.upper_bound(first);
      if (before == beyond_.begin() || std::prev(before)->second.next() < first) {
        before = beyond_.emplace(first, last).first;
      } else {
        --before;
      }
      before->second = std::max(before->second, last);
      return;
    }
    upto_ = std::max(upto_, last);
    while (!beyond_.empty() && beyond_.begin()->first <= upto_.next()) {
      upto_ = std::max(upto_, beyond_.begin()->second);
      beyond_.erase(beyond_.begin());
    }
  }
  void settled(Index decided) {  // there, nothing is open any more
    if (decided > upto_) add(upto_.next(), decided);
  }
  [[nodiscard]] Index upto() const { return upto_; }
  [[nodiscard]] bool gaps() const { return !beyond_.empty(); }
  [[nodiscard]] bool covers(Index slot) const { return slot < after(slot); }
  // The first slot from this one on that is not among them, as far as one range tells.
  [[nodiscard]] Index after(Index slot) const {
    if (slot <= upto_) return upto_.next();
    const auto behind = beyond_.upper_bound(slot);
    if (behind == beyond_.begin()) return slot;
    return std::max(slot, std::prev(behind)->second.next());
  }
  template <class To>
  void canonical(To& to) const {  // core/canonical.h
    to.add(upto_);
    to.number(beyond_.size());
    for (const auto& [first, last] : beyond_) {
      to.add(first);
      to.add(last);
    }
  }

 private:
  Index upto_;
  std::map<Index, Index> beyond_;  // first and last
};

struct Peer {
  Peer(NodeId who, Index from, Instant now) : id(who), next(from), heard(now) {
    accepted.settled(from.prev());
  }

  NodeId id;
  Index next;  // the first slot whose value was not sent to it
  Acceptance accepted;
  std::deque<Index> inflight;  // the last slot of each Accept that it has not answered, oldest first
  bool probing = false;        // it seems to have lost some: one at a time until it answers
  Index held;                  // as it told last
  Index missing;               // the first open slot it had not accepted at the last tick
  Index unanswered;            // the end of the oldest Accept that was under way then
  unsigned waited = 0;         // ticks since then
  Index executed;              // as it told last: it has all that was decided up to here
  Index decided_told;          // to it

  Instant heard;                        // its last answer in this ballot
  bool forgiven = false;                // since then: the leader stood still, which is not held against it
  std::uint64_t acked_round = 0;        // the latest heartbeat that it answered
  Instant acked_sent = Instant::min();  // when that was sent
};

}  // namespace quorate::multi_paxos
