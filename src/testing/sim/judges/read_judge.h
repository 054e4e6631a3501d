// Linearizable reads, judged in the moment in which the protocol calls them ready, and not only by what
// clients happened to see:
//
//  fresh      the index is not behind anything that was committed anywhere when the read was asked; where
//             each read rides on a slot of the log, that slot was not decided before
//  confirmed  a leader's read rests on a round trip that began after it: of a quorum, each heard from the
//             leader something sent since, and was heard saying so; nobody of a later epoch led by then
//  lease      or, where a lease may do, on one that is so young that no clock within the bound on drift lets
//             any of them vote for another yet (Raft thesis §6.4.1)
//
// Who heard what of whom travels with the frames, as a stamp that no node sees. All of it must hold
// whatever the protocol counts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "check/quorum_rule.h"
#include "core/membership.h"
#include "core/replicated_log.h"

namespace quorate::sim {

class ReadJudge {
 public:
  using Stamp = std::uint64_t;

  // A node sends a frame, at this time of its own clock.
  [[nodiscard]] Stamp stamp(NodeId from, NodeId to, Instant local) const {
    return std::uint64_t{micros(local)} << 32U | known(from, to).heard;
  }
  // Another looks at it.
  void arrived(NodeId from, NodeId at, Stamp stamp) {
    const auto raise = [](Micros& mark, std::uint64_t to) { mark = std::max(mark, static_cast<Micros>(to)); };
    Known& its = known_[{at, from}];
    raise(its.heard, stamp >> 32U);
    raise(its.confirmed, stamp & 0xffffffffU);
  }

  struct Asked {
    std::uint64_t id = 0;
    replicated_log::ReadMode mode{};
    Instant at{};  // by the clock of the node
    Epoch leads;   // the epoch in which the node leads; none if it does not
    Epoch latest;  // in which anyone leads
    Index least;   // that answers it
  };
  // What is wrong with the answer, of a node that still leads the same epoch if `leads`.
  [[nodiscard]] std::optional<std::string> ready(NodeId node, const Asked& asked, Index index, bool leads,
                                                 Instant now, const Membership& membership,
                                                 const replicated_log::Settings& settings,
                                                 check::QuorumRule rule = {}) const;

 private:
  using Micros = std::uint32_t;  // of a node's own clock, which begins within its first hour
  static Micros micros(Instant local) {
    return static_cast<Micros>(local.time_since_epoch() / std::chrono::microseconds(1));
  }
  struct Known {           // by a, of b
    Micros heard = 0;      // a heard what b sent then, by the clock of b
    Micros confirmed = 0;  // a was told by b that b heard what a sent then, by the clock of a
  };
  [[nodiscard]] Known known(NodeId by, NodeId of) const {
    const auto found = known_.find({by, of});
    return found == known_.end() ? Known() : found->second;
  }

  std::map<std::pair<NodeId, NodeId>, Known> known_;
};

}  // namespace quorate::sim
