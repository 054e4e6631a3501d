// How a member that has forgotten its votes (repair.h) comes to vote again. It signs nothing more in any
// generation that had begun by then, so it contradicts nothing. The others begin a new generation for it.
//
//  1. It asks which generation is the present one. Each voter answers behind a linearizable read.
//  2. It takes the (f + 1)th lowest answer. An honest voter gave that or a lower one, after this start.
//  3. It asks for the end of that generation. The voters move a Succession that changes nothing.
//  4. It fetches the state as any member does that missed the end of a generation.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "replica/bft/motions.h"
#include "replica/common.h"
#include "replica/reads.h"

namespace quorate::replica {

class Renewal {
 public:
  Renewal(Common& common, Reads& reads, Motions& motions)
      : common_(common), reads_(reads), motions_(motions) {}

  // As the forgetful member.
  void ask();  // again and again
  void on_frame(NodeId from, const Present& frame);

  // As a voter.
  void on_frame(const Env& env, NodeId from, const AskRenewal& frame);

 private:
  struct Asker {
    std::uint64_t incarnation = 0;
    std::optional<std::uint64_t> present;
    bool reading = false;
    unsigned votes = 0;  // that it has cost this node
    Instant next_vote;
  };
  void answer(const Env& env, NodeId to, Asker& asker);

  Common& common_;
  Reads& reads_;
  Motions& motions_;
  std::map<NodeId, std::uint64_t> answers_;
  std::map<NodeId, Asker> askers_;
};

}  // namespace quorate::replica
