// The leader of a keyspace brings its members to what the atlas says, one change at a time, and tells the
// directory what its log has settled.
//
// A node erases a replica when its seat is gone. That is safe because a seat is reported as gone only when
// the log has removed it, and a log never takes a member back. A seat that retires before it was added is
// therefore added first: else a leader with an older copy could still add it.
#pragma once

#include <set>
#include <variant>
#include <vector>

#include "cluster/calls.h"
#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

class Steward {
 public:
  Steward(Site& site, Calls& calls, const Pulse& pulse) : site_(&site), calls_(&calls), pulse_(&pulse) {}

  void look_at(Serial serial);  // soon, and again until it is settled
  void timer();
  void adopt_files();  // that the atlas lacks

 private:
  [[nodiscard]] bool step(const KeyspaceRow& row, node::Keyspace& keyspace);  // false: it is settled
  [[nodiscard]] bool admit_strangers(const KeyspaceRow& row, const std::vector<Member>& members);
  [[nodiscard]] bool report(const KeyspaceRow& row, const node::Keyspace& keyspace,
                            const Membership& membership);
  [[nodiscard]] bool change_members(const KeyspaceRow& row, node::Keyspace& keyspace,
                                    const std::vector<Member>& base);
  void hand_over(const KeyspaceRow& row, node::Keyspace& keyspace);
  [[nodiscard]] auto busy_with(Serial serial);  // gives the callback that ends it

  Site* site_;
  Calls* calls_;
  const Pulse* pulse_;
  std::set<Serial> unsettled_;
  std::set<Serial> busy_;
  bool timer_set_ = false;
  bool adopting_ = false;
};

}  // namespace quorate::cluster
