// Which memberships Multi-Paxos can work with, and how a change of them stands in its slot.
#pragma once

#include <algorithm>
#include <functional>
#include <vector>

#include <boost/describe.hpp>

#include "core/ids.h"
#include "core/membership.h"

namespace quorate::multi_paxos {

// At least one voter, members sorted by id, each once. Joint ones are Raft's: here a configuration ends where
// the next begins.
[[nodiscard]] inline bool valid(const Membership& m) {
  const auto real = [](const Member& member) { return !member.id.none() && member.role <= Role::voter; };
  return std::ranges::find(m.members, Role::voter, &Member::role) != m.members.end() &&
         std::ranges::adjacent_find(m.members, std::ranges::greater_equal{}, &Member::id) ==
             m.members.end() &&
         std::ranges::all_of(m.members, real) && m.outgoing.empty() && m.departing.empty();
}

// The value in the slot of a change: a Membership, and behind its fields which one it replaces. A change that
// was proposed and lost may come back behind another one (Reconfiguring a State Machine, §2.2): then it is
// void, or it would undo that one.
struct Change {
  std::vector<Member> members;
  std::vector<NodeId> outgoing;   // none, as in valid()
  std::vector<Member> departing;  // none
  std::vector<Member> replaces;   // none: of an earlier version, which did not tell; never void
  Index known_since;              // to its proposer; no later than there these came into force

  // Where these members are in force, as is known since this slot. After a snapshot nobody knows the slot of
  // the change itself, so a later one does not say that there was a change in between: the members do.
  [[nodiscard]] bool void_where(const std::vector<Member>& now, Index since) const {
    return !replaces.empty() && since > known_since && !same_members(replaces, now);
  }
};
BOOST_DESCRIBE_STRUCT(Change, (), (members, outgoing, departing, replaces, known_since))

}  // namespace quorate::multi_paxos
