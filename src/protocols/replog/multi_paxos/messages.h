// What the nodes of Multi-Paxos send each other. Prepare, Promise, Accept and Accepted are those of Paxos
// Made Simple §2.2 and §3 (p1a, p1b, p2a, p2b in Paxos Made Moderately Complex), each for many slots at once.
// The sender's id travels with the link. Fields may be added at the end of a message.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "core/replicated_log.h"
#include "replog/multi_paxos/ballot.h"

namespace quorate::multi_paxos {

// A value is an Entry: its epoch is the round in which it was first proposed, and stays with it when a later
// proposer proposes it again. So slot and epoch name a value.
struct Vote {  // accepted in slot value.index, in a ballot of this round
  Entry value;
  Epoch round;
  friend bool operator==(const Vote&, const Vote&) = default;
};
BOOST_DESCRIBE_STRUCT(Vote, (), (value, round))

struct Run {  // the values of neighbouring slots up to `last` have this epoch
  Epoch epoch;
  Index last;
  friend bool operator==(const Run&, const Run&) = default;
};
BOOST_DESCRIBE_STRUCT(Run, (), (epoch, last))

struct Poll {  // would you promise this ballot? Changes nothing at the receiver
  static constexpr const char* name = "Poll";
  Ballot ballot;
  Index decided;  // the sender's prefix of decided slots
};
struct PollReply {
  static constexpr const char* name = "PollReply";
  Ballot ballot;  // the asked one
  bool willing = false;
  Ballot promised;
  Index decided;
  Index taken_up;  // as in Heartbeat
};

struct Prepare {  // phase 1a, for all slots from `from` on
  static constexpr const char* name = "Prepare";
  Ballot ballot;
  Index from;
  Ballot handed_over = {};   // by the leader of this ballot: its lease is no objection
  std::uint64_t quorum = 0;  // of phase 2 in this ballot; 0: a majority
};
struct Promise {  // phase 1b
  static constexpr const char* name = "Promise";
  Ballot ballot;
  Index from;
  std::vector<Vote> accepted;         // all there is in slots from `from` on, ascending
  Index upto;                         // none; or only up to this slot: ask for the rest
  Index decided;                      // votes up to this slot are for what was chosen there
  Epoch round = {};                   // the highest that the sender knows
  std::uint64_t smallest_quorum = 0;  // of any ballot that the sender has heard of; 0: a majority
};
struct Preempted {  // a higher ballot is promised
  static constexpr const char* name = "Preempted";
  Ballot promised;
};

struct Accept {  // phase 2a, in neighbouring slots
  static constexpr const char* name = "Accept";
  Ballot ballot;
  std::vector<Entry> values;
  Index decided;  // all slots up to this one are; never beyond what the receiver was sent
};
struct Accepted {  // phase 2b: the slots of one Accept
  static constexpr const char* name = "Accepted";
  Ballot ballot;
  Index first;
  Index last;
};
struct Decided {  // the prefix of decided slots grew, and no Accept is due that would tell it
  static constexpr const char* name = "Decided";
  Ballot ballot;
  Index decided;
};

struct Heartbeat {  // the leader lives: extends its lease, and confirms reads
  static constexpr const char* name = "Heartbeat";
  Ballot ballot;
  Index decided;
  std::uint64_t round = 0;  // counted within the ballot
  // The members that were decided in this slot hold, at a majority, all that was decided up to there: those
  // that left with it are not needed any more.
  Index taken_up;
  // Behind this slot no earlier ballot chose anything. None: the leader does not know yet.
  std::optional<Index> taken_over = {};
};
struct HeartbeatReply {
  static constexpr const char* name = "HeartbeatReply";
  Ballot ballot;
  std::uint64_t round = 0;  // 0: it answers none
  Index held;               // nothing that the leader has open up to this slot was lost on its way here
  Index executed;  // the sender has all that was decided up to here, durably; it may not have run all yet
};

struct Learn {  // what was decided from `from` on? There I have accepted values of these epochs
  static constexpr const char* name = "Learn";
  Index from;
  std::vector<Run> have;
};
struct Learned {
  static constexpr const char* name = "Learned";
  Index from;
  std::vector<Run> same;      // the values decided from `from` on have these epochs: those that the asker has
  std::vector<Entry> values;  // behind them
  Index decided;              // the sender's prefix
  Epoch round;                // the highest it knows
  Index taken_up;             // as in Heartbeat
  Membership initial = {};    // where `from` is the first slot: the members before any change
};

struct ReadIndex {  // a follower asks for an index at which it may serve reads
  static constexpr const char* name = "ReadIndex";
  std::uint64_t id = 0;
  replicated_log::ReadMode mode = replicated_log::ReadMode::quorum;
};
struct ReadIndexReply {
  static constexpr const char* name = "ReadIndexReply";
  std::uint64_t id = 0;
  bool success = false;
  Index index;
};

struct TakeOver {  // lead in my place, at once
  static constexpr const char* name = "TakeOver";
  Ballot ballot;  // the sender's
};

using Message = std::variant<Poll, PollReply, Prepare, Promise, Preempted, Accept, Accepted, Decided,
                             Heartbeat, HeartbeatReply, Learn, Learned, ReadIndex, ReadIndexReply, TakeOver>;

BOOST_DESCRIBE_STRUCT(Poll, (), (ballot, decided))
BOOST_DESCRIBE_STRUCT(PollReply, (), (ballot, willing, promised, decided, taken_up))
BOOST_DESCRIBE_STRUCT(Prepare, (), (ballot, from, handed_over, quorum))
BOOST_DESCRIBE_STRUCT(Promise, (), (ballot, from, accepted, upto, decided, round, smallest_quorum))
BOOST_DESCRIBE_STRUCT(Preempted, (), (promised))
BOOST_DESCRIBE_STRUCT(Accept, (), (ballot, values, decided))
BOOST_DESCRIBE_STRUCT(Accepted, (), (ballot, first, last))
BOOST_DESCRIBE_STRUCT(Decided, (), (ballot, decided))
BOOST_DESCRIBE_STRUCT(Heartbeat, (), (ballot, decided, round, taken_up, taken_over))
BOOST_DESCRIBE_STRUCT(HeartbeatReply, (), (ballot, round, held, executed))
BOOST_DESCRIBE_STRUCT(Learn, (), (from, have))
BOOST_DESCRIBE_STRUCT(Learned, (), (from, same, values, decided, round, taken_up, initial))
BOOST_DESCRIBE_STRUCT(ReadIndex, (), (id, mode))
BOOST_DESCRIBE_STRUCT(ReadIndexReply, (), (id, success, index))
BOOST_DESCRIBE_STRUCT(TakeOver, (), (ballot))

}  // namespace quorate::multi_paxos
