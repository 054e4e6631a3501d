// Judges the protocol of one generation by what its nodes write, send, commit and claim. Epochs, votes and
// promises mean nothing in another generation, so each has a judge of its own. The protocol does not know
// where its generation ends: what it does behind the end is void, and must still follow its rules.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "check/commitment.h"
#include "check/election_safety.h"
#include "check/log_copies.h"
#include "check/log_matching.h"
#include "check/vote_quorum.h"
#include "core/descriptor.h"
#include "core/entry.h"
#include "core/witness.h"
#include "sim/judges/acceptor_judge.h"
#include "sim/judges/certificate_judge.h"
#include "sim/kernel/verdict.h"

namespace quorate::sim {

class ProtocolJudge {
 public:
  // The log begins behind `begins`. The protocol's nature decides what is judged.
  ProtocolJudge(const Descriptor& protocol, Index begins, Verdict& verdict)
      : witness_(protocol.witness),
        rule_{protocol.write_quorum},
        verdict_(&verdict),
        committed_(begins),
        logs_(begins),
        acceptors_(*witness_, rule_),
        certificates_(*witness_, verdict) {}
  ProtocolJudge(const ProtocolJudge&) = delete;
  ProtocolJudge& operator=(const ProtocolJudge&) = delete;

  void started(NodeId node, const Recovered& recovered, const Membership& initial);
  // Its log was damaged, and is known to have been: these are its records, all that was left.
  void damaged(NodeId node, const std::map<RecordKey, Bytes>& records);
  void forgot(NodeId node) { certificates_.forgot(node); }  // its records, too
  void wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes);
  void durable(NodeId node, Ticket upto);                    // as the node is told
  void sends(NodeId node, NodeId to, const Bytes& message);  // it leaves
  void lost(NodeId node) { copies_.lost(node); }             // it will never come back
  void committed(NodeId node, const std::vector<Entry>& entries);
  void leads(NodeId node, Epoch epoch);
  // An operator is told that leadership was handed over to `to`, by a node that is in this epoch.
  void handed_over(NodeId to, Epoch epoch);

  [[nodiscard]] const Witness& witness() const { return *witness_; }
  [[nodiscard]] bool copied() const { return witness_->nature().order == witness::Order::log; }
  [[nodiscard]] bool byzantine() const { return witness_->nature().order == witness::Order::certificates; }
  [[nodiscard]] check::QuorumRule rule() const { return rule_; }
  [[nodiscard]] Index last_committed() const { return committed_; }  // void or not
  // By which a node counts quorums, where that is told by its log.
  [[nodiscard]] const Membership* members_at(NodeId node) const {
    const auto* copy = copies_.find(node);
    return copy != nullptr ? &copy->membership() : nullptr;
  }
  [[nodiscard]] std::size_t epochs() const { return elections_.epochs(); }
  [[nodiscard]] Epoch latest_epoch() const { return latest_epoch_; }  // in which one leads
  [[nodiscard]] const check::LogCopies& copies() const { return copies_; }

 private:
  void fail(const char* property, std::string what) { verdict_->fail(property, std::move(what)); }
  void take(const char* property, std::optional<std::string> broken) {
    if (broken) fail(property, std::move(*broken));
  }
  void take(AcceptorJudge::Found found) {
    if (found) fail(found->property, std::move(found->what));
  }
  [[nodiscard]] check::Standing standing_in(std::span<const Write> writes) const;
  void count_votes(NodeId node);
  void judge_changes(NodeId node, const std::vector<Write>& writes);
  void judge_successor(NodeId leader, NodeId to);

  const Witness* witness_;
  check::QuorumRule rule_;
  Verdict* verdict_;
  Index committed_;
  check::ElectionSafety elections_;
  check::LogMatching logs_;
  check::LogCopies copies_;
  check::Commitment commitment_{copies_};
  check::VoteQuorum votes_;
  AcceptorJudge acceptors_;
  CertificateJudge certificates_;
  Epoch latest_epoch_;
  std::map<Epoch, NodeId> leaders_;
  witness::Pledges pledges_;  // of the message that is looked at
};

}  // namespace quorate::sim
