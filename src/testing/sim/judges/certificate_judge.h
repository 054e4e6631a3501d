// Judges a log whose entries are endorsed by n - f of n nodes (witness::Order::certificates), from what its
// honest nodes write, send and commit.
//
//  - A node endorses one value for a slot in each view and phase, also across its restarts.
//  - It endorses nothing new in a view that it has left.
//  - It tells of an endorsement, or that it left a view, only once that is durable.
//  - It endorses nothing more, and leaves no view, once it has lost its records.
//  - It enters a phase only when a quorum has durably endorsed the value in the phase before.
//  - An entry is committed only when a quorum has done so in the last phase, in enough views in a row.
//
// It does not judge locks, links to parents, the values that a new view chooses, or that the committed entry
// is the endorsed value. Their harm shows as states that differ.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>

#include "check/electorate.h"
#include "core/entry.h"
#include "core/witness.h"
#include "sim/kernel/verdict.h"

namespace quorate::sim {

class CertificateJudge {
 public:
  CertificateJudge(const Witness& witness, Verdict& verdict) : witness_(&witness), verdict_(&verdict) {}

  void started(NodeId node, std::span<const Write> records, const Membership& members);
  void forgot(NodeId node) { signers_[node].forgetful = true; }  // its log was given up
  void wrote(NodeId node, Ticket ticket, std::span<const Write> writes);
  void durable(NodeId node, Ticket upto);
  void sends(NodeId node, const Bytes& message);
  void committed(const Entry& entry);  // for the first time

 private:
  using Place = std::tuple<Index, std::uint8_t, Epoch>;  // slot, phase, view
  struct Bound {
    std::map<Place, std::string> digests;
    Epoch view;  // it has left those before
  };
  struct Signer {
    Bound written;
    Bound durable;
    bool forgetful = false;
    std::deque<std::pair<Ticket, witness::Pledges>> under_way;
  };

  void judge_new(NodeId node, const Bound& bound, const witness::Endorsed& endorsed);
  static void add(Bound& bound, const witness::Pledge& pledge);
  void keep(NodeId node, const witness::Pledges& pledges);  // they are durable
  [[nodiscard]] bool certified(const Place& place, const std::string* digest = nullptr) const;
  [[nodiscard]] bool decided(Index slot, Epoch from) const;

  const Witness* witness_;
  Verdict* verdict_;
  check::NodeSet voters_ = 0;  // the same for the whole log
  std::map<NodeId, Signer> signers_;
  std::map<Place, std::map<std::string, check::NodeSet>> tallies_;  // of durable endorsements, by digest
};

}  // namespace quorate::sim
