// Any two quorums that may decide at the same time share a server (Raft thesis §4.1), judged when a leader
// puts a configuration into its log: no node that could be elected under another configuration could be so by
// a quorum that leaves the new one a quorum of its own. For a leader that has an entry of its own epoch
// committed that holds: who could be elected has that entry, hence the leader's configurations up to there.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "check/electorate.h"

namespace quorate::check {

// Whether some of the `votes` elect under `other`, while the rest of those that are `able` hold a quorum of
// `next`.
template <class Able>
[[nodiscard]] bool disjoint_quorums(const Candidacy& other, const Membership& next, const Able& able) {
  for (std::uint64_t some = (std::uint64_t{1} << other.votes.size()) - 1; some != 0; --some) {
    const auto elects = [&](NodeId id) {
      return (some >> (std::ranges::find(other.votes, id) - other.votes.begin()) & 1U) != 0;
    };
    if (holds_quorum(*other.membership, elects) &&
        holds_quorum(next, [&](NodeId id) { return able(id) && !elects(id); }))
      return true;
  }
  return false;
}

// `leader`, of this epoch, made `next` its configuration, and no other node has yet.
[[nodiscard]] inline std::optional<std::string> quorums_overlap(const LogCopies& copies, NodeId leader,
                                                                Epoch epoch, const Membership& next) {
  // Those that would still acknowledge what it sends: a deposed leader may put into its log what it likes.
  const auto follows = [&](NodeId id) {
    const LogCopy* copy = copies.find(id);
    return copy != nullptr && copy->epoch() <= epoch;
  };
  for (const auto& [id, copy] : copies.all()) {
    if (id == leader || !could_lead(copies, id)) continue;
    if (!disjoint_quorums(*candidacy(copies, id), next, follows)) continue;
    return "node " + to_string(leader) + " leads on with a configuration, and node " + to_string(id) +
           " could be elected by a quorum of its own that has no server in common with one of that";
  }
  return std::nullopt;
}

}  // namespace quorate::check
