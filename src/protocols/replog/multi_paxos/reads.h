// Reads that wait: at the leader for a quorum, at a follower for the leader.
#pragma once

#include "replog/leading/forwarded_reads.h"
#include "replog/leading/rounds.h"

namespace quorate::multi_paxos {

using leading::ForwardedReads;
using leading::ReadRound;
using leading::ReadsAsked;

}  // namespace quorate::multi_paxos
