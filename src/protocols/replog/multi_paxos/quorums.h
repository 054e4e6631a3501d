// How many acceptors each phase needs (Howard, Malkhi, Spiegelman, Flexible Paxos, 2016): every quorum of
// phase 1 meets every quorum of phase 2; two quorums of phase 2 need not meet. Smaller ones for phase 2 make
// writes faster, and a change of leader needs more acceptors.
//
// Members need not agree on the size. A proposer names the quorum of its phase 2 in Prepare. An acceptor
// keeps the smallest that it has heard of on its disk, and reports it with each promise. A proposer ends
// phase 1 only with enough promises to meet the smallest quorum reported. It can miss none that was used:
// every phase 1 takes at least a majority, so one of its acceptors had promised that earlier ballot.
#pragma once

#include <algorithm>
#include <cstddef>

#include "quorum/quorum.h"

namespace quorate::multi_paxos {

struct Quorums {
  std::size_t phase1 = 1;
  std::size_t phase2 = 1;

  // `accept`: so many acceptors choose a value, a majority at most; 0: a majority. `earlier`: the same for
  // earlier ballots. Two quorums of phase 1 meet, too, so that a round has one leader.
  [[nodiscard]] static constexpr Quorums of(std::size_t voters, std::size_t accept, std::size_t earlier = 0) {
    const std::size_t majority = quorum::majority(voters);
    const std::size_t phase2 = accept == 0 ? majority : std::min(accept, majority);
    const std::size_t smallest = earlier == 0 ? phase2 : std::min(earlier, phase2);
    return {std::max(majority, voters - std::min(voters, smallest) + 1), phase2};
  }
};

}  // namespace quorate::multi_paxos
