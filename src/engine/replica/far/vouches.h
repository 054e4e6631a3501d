// Reads that may be stale by so much. Staleness counts from the moment for which the leader vouched, not from
// when its word arrived. While any member has such readers, the leader reads linearizably many times a second
// and tells them the index. So their reads need no message of their own.
#pragma once

#include <deque>

#include "replica/common.h"
#include "replica/far/soundings.h"
#include "replica/reads.h"

namespace quorate::replica {

class Vouches {
 public:
  static constexpr TimerId timer{(3ULL << 62U) + 36};

  Vouches(Common& common, Reads& reads, const Soundings& soundings)
      : common_(common), reads_(reads), soundings_(soundings) {}

  void read(const Env& env, Duration stale, ReadDone done);
  void on_frame(const Env& env, const Vouch& vouch);

  // Of a leader. `for_itself`: it has such readers too.
  void begin(const Env& env, bool for_itself);
  void vouch(const Env& env, bool for_itself);

 private:
  struct Known {  // each write that was acknowledged before that moment is there, or in front of it
    Instant at;
    Index index;
  };
  void note(Known known);
  [[nodiscard]] bool wanted(const Soundings::Link& link, Instant now) const;

  Common& common_;
  Reads& reads_;
  const Soundings& soundings_;
  std::deque<Known> known_;  // by moment
  unsigned under_way_ = 0;
  bool running_ = false;
};

}  // namespace quorate::replica
