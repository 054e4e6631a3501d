// A ballot number (Paxos Made Moderately Complex §2.2): pairs, ordered by round and then by node, so that
// no two proposers share one. Beyond the paper, an acceptor promises each round to one node alone: so a
// round has one leader at most, and the round alone names a vote, and serves as the epoch that hosts are
// told.
#pragma once

#include <compare>
#include <string>

#include <boost/describe.hpp>

#include "core/ids.h"

namespace quorate::multi_paxos {

struct Ballot {
  Epoch round;
  NodeId node;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
  [[nodiscard]] bool none() const { return round.none(); }
};
BOOST_DESCRIBE_STRUCT(Ballot, (), (round, node))

inline std::string to_string(const Ballot& ballot) {
  return to_string(ballot.round) + "." + to_string(ballot.node);
}

}  // namespace quorate::multi_paxos
