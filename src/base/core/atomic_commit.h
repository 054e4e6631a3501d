// The family of atomic commit: a transaction with parts at several nodes happens at all of them or at none.
// Two-phase commit, three-phase commit and Paxos Commit speak this.
//
// The resource manager is the host: it executes each part, and makes what it is told durable itself. A
// protocol may tell it of an outcome again after a crash, until it says Done: it knows transactions by their
// ids.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/effects.h"
#include "core/entry.h"
#include "core/protocol.h"

namespace quorate::atomic_commit {

struct TransactionId {
  NodeId coordinator;
  std::uint64_t life = 0;    // of the coordinator: its starts are counted
  std::uint64_t number = 0;  // within it, from 1
  friend auto operator<=>(const TransactionId&, const TransactionId&) = default;
};
BOOST_DESCRIBE_STRUCT(TransactionId, (), (coordinator, life, number))
inline std::string to_string(const TransactionId& id) {
  return std::to_string(id.coordinator.value) + "." + std::to_string(id.life) + "." +
         std::to_string(id.number);
}

struct Part {
  NodeId node;
  Bytes work;  // what the resource manager there is to do
};
BOOST_DESCRIBE_STRUCT(Part, (), (node, work))

// Requests.
struct Begin {  // this node coordinates; `tag` names the transaction in Ended
  std::uint64_t tag = 0;
  std::vector<Part> parts;
};
struct Vote {  // answers AskVote: can the part be done, whatever happens from now on?
  TransactionId id;
  bool yes = false;
  Bytes undo;  // how to take it back; made durable with the vote
};
struct Done {  // the outcome is durable with the resource manager: the protocol may forget it
  TransactionId id;
};
using Request = std::variant<Begin, Vote, Done>;

// Events.
struct AskVote {
  TransactionId id;
  Bytes work;
};
struct InDoubt {  // after a crash: this part was promised, and its outcome is not known yet
  TransactionId id;
  Bytes work;
  Bytes undo;
};
struct Outcome {  // of a part that was promised
  TransactionId id;
  bool committed = false;
  Bytes log;  // what to do again or to take back: the work or the undo
};
struct Ended {  // for whoever asked for the transaction, at its coordinator; not after a crash of it
  std::uint64_t tag = 0;
  bool committed = false;
};
using Event = std::variant<AskVote, InDoubt, Outcome, Ended>;

BOOST_DESCRIBE_STRUCT(Begin, (), (tag, parts))
BOOST_DESCRIBE_STRUCT(Vote, (), (id, yes, undo))
BOOST_DESCRIBE_STRUCT(Done, (), (id))
BOOST_DESCRIBE_STRUCT(AskVote, (), (id, work))
BOOST_DESCRIBE_STRUCT(InDoubt, (), (id, work, undo))
BOOST_DESCRIBE_STRUCT(Outcome, (), (id, committed, log))
BOOST_DESCRIBE_STRUCT(Ended, (), (tag, committed))

struct Settings {
  NodeId self;
  std::vector<NodeId> members;                      // sorted
  Duration round_trip = 10ms;                       // expected between members; time-outs derive from it
  std::size_t faulty = 0;                           // so many members may be
  std::map<std::string, std::string> options = {};  // the protocol's own, by name
};

using Protocol = Driver<Request, Event>;
using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;

}  // namespace quorate::atomic_commit
