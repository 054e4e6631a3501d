// Who could be elected if every node crashed now and came back with what it knows to be durable, and by whom:
// for properties that must hold under every continuation, and not only under the one that follows.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "check/log_copies.h"
#include "quorum/quorum.h"

namespace quorate::check {

// Whether the nodes for which `has` holds are separate majorities of both sets while joint.
template <class Has>
[[nodiscard]] bool holds_quorum(const Membership& membership, const Has& has) {
  const auto most = [](std::ptrdiff_t some, std::ptrdiff_t all) {
    return static_cast<std::size_t>(some) >= quorum::majority(static_cast<std::size_t>(all));
  };
  const auto counts = [&](const Member& member) { return member.role == Role::voter && has(member.id); };
  return most(std::ranges::count_if(membership.members, counts),
              std::ranges::count(membership.members, Role::voter, &Member::role)) &&
         (membership.outgoing.empty() ||
          most(std::ranges::count_if(membership.outgoing, has), std::ssize(membership.outgoing)));
}

// For judges that know machines only, and no seats of a pool.
using NodeSet = std::uint64_t;  // a bit for each id below 64
[[nodiscard]] constexpr NodeSet set_of(NodeId node) { return NodeSet{1} << node.value; }
[[nodiscard]] NodeSet voters(const Membership& membership);
[[nodiscard]] bool is_quorum(const Membership& membership, NodeSet nodes);

struct Candidacy {
  std::vector<NodeId> votes;               // of the voters whose logs do not say more than its own
  const Membership* membership = nullptr;  // by which they are counted
};
// None for who is no voter by its own log, or votes for nobody because it lost entries.
[[nodiscard]] std::optional<Candidacy> candidacy(const LogCopies& copies, NodeId candidate);
// Called for each node that lags, at each commitment: it allocates nothing.
[[nodiscard]] bool could_lead(const LogCopies& copies, NodeId candidate);

}  // namespace quorate::check
