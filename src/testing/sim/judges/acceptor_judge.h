// Judges a log whose slots are filled by acceptors under ballots (witness::Order::slots), from what its nodes
// make durable, send and execute: the rules of check/one_value.h, and that each node keeps what binds it.
// "Stable storage ... is used to maintain the information that the acceptor must remember. An acceptor
// records its intended response in stable storage before actually sending the response" (Paxos Made Simple
// §2.5).
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "check/one_value.h"
#include "core/entry.h"
#include "core/membership.h"
#include "core/witness.h"

namespace quorate::sim {

class AcceptorJudge {
 public:
  struct Finding {
    const char* property;
    std::string what;
  };
  using Found = std::optional<Finding>;

  explicit AcceptorJudge(const Witness& witness, check::QuorumRule rule = {})
      : witness_(&witness), rule_(rule) {}

  void started(NodeId node, const Recovered& recovered, const Membership& initial);
  // It accepts nothing below what it promised, and is bound by both until its own log holds the slot: whoever
  // asks it about the slot is told either.
  [[nodiscard]] Found wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes);
  void durable(NodeId node, Ticket upto);  // as the node is told
  // What others are told by this message must be durable: a promise, an acceptance, and a ballot that begins,
  // which would else be used again with another value.
  [[nodiscard]] Found sends(NodeId node, const Bytes& message) const;
  [[nodiscard]] Found committed(const Entry& entry);  // for the first time, in the order of the slots

 private:
  using Ballot = witness::Ballot;
  struct Bounds {  // of one slot, or of all (slot none)
    Ballot promised;
    Ballot begun;
    std::vector<Ballot> accepted;
    std::optional<check::Fingerprint> value;  // of the last; none: not known any more
    bool learnt = false;
  };
  using BySlot = std::map<Index, Bounds>;
  struct Note {
    Ticket ticket;
    witness::Pledge pledge;
  };
  struct Node {
    std::deque<Note> pending;
    BySlot written;  // kept for good: what was under way when a slot was closed may still leave
    BySlot durable;
    Index logged;  // the end of its log, or of the state in front of it
    Index cut;     // a snapshot stands for the slots up to here
  };
  static void bind(NodeId node, const witness::Pledge& pledge, BySlot& bounds);
  static void accept(Index slot, Ballot ballot, BySlot& bounds);
  [[nodiscard]] static std::optional<check::Fingerprint> value_in(const BySlot& bounds, Index slot) {
    const auto at = bounds.find(slot);
    return at == bounds.end() ? std::nullopt : at->second.value;
  }
  [[nodiscard]] static Bounds bounds_in(const BySlot& bounds, Index slot);
  [[nodiscard]] Found judge(NodeId node, const Node& state, const witness::Pledge& pledge);
  [[nodiscard]] Found judge_acceptance(NodeId node, const Node& state, Index slot, Ballot ballot,
                                       check::Fingerprint value, bool learnt);

  const Witness* witness_;
  check::QuorumRule rule_;
  check::OneValue values_;
  std::map<NodeId, Node> nodes_;
  struct InForce {
    Index from;
    Membership membership;
  };
  std::deque<InForce> acceptors_;  // ascending; the first is in force
};

}  // namespace quorate::sim
