// All that is judged while a run goes on, fed by the probes around the protocols. The first thing found
// broken is kept; everything behind it is consequence.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "check/changes.h"
#include "check/commitment.h"
#include "check/digest_agreement.h"
#include "check/durability.h"
#include "check/election_safety.h"
#include "check/electorate.h"
#include "check/log_copies.h"
#include "check/log_matching.h"
#include "check/removal.h"
#include "check/state_machine_safety.h"
#include "check/vote_quorum.h"
#include "core/entry.h"
#include "core/witness.h"
#include "replica/operations.h"
#include "sim/acceptor_judge.h"
#include "sim/admission.h"
#include "sim/companion.h"
#include "sim/workload_model.h"

namespace quorate::sim {

class Checks {
 public:
  // What is judged beside what holds for every log depends on the protocol's nature.
  Checks(const WorkloadModel& model, const Witness& witness, check::QuorumRule rule = {})
      : model_(&model), witness_(&witness), acceptors_(witness, rule) {}

  void fail(std::string property, std::string what) {
    if (!failure_) failure_ = {std::move(property), std::move(what)};
  }
  struct Failure {
    std::string property;
    std::string what;
  };
  [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

  void tell(Companion& companion) { companion_ = &companion; }  // of commands
  // This node does and says anything: nothing of it is judged, nor believed.
  void distrust(NodeId node) { liars_ |= check::set_of(node); }
  void founded(const Membership& initial) {
    removal_.committed(Index(), initial);
    (void)changes_.committed(Index(), Epoch(), initial);
  }
  // A change of members is asked for; `change_ended` is to be told its number, and how it ended.
  [[nodiscard]] std::size_t change_asked(std::vector<Member> members) {
    return changes_.asked(std::move(members));
  }
  void change_ended(std::size_t number, const replica::Outcome<Bytes>& outcome);
  // Its state holds what was applied up to `applied`.
  void started(NodeId node, const Recovered& recovered, const Membership& initial, Index applied);
  // A state up to here is durable: its own, or one that it received.
  void state_durable(NodeId node, Index upto) {
    Index& known = states_[node];
    known = std::max(known, upto);
  }
  // Its log was damaged, and is known to have been: these are its records, all that was left.
  void damaged(NodeId node, const std::map<RecordKey, Bytes>& records);
  void wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes);
  void durable(NodeId node, Ticket upto);                  // as the node is told
  void sends(NodeId node, NodeId to, const Bytes& frame);  // it leaves
  void lost(NodeId node) { copies_.lost(node); }           // it will never come back
  void committed(NodeId node, const std::vector<Entry>& entries);
  // Of a run that changes its protocol: what counts is judged, whoever committed it.
  void judge_no_protocol() { protocols_ = false; }
  void committed_in(NodeId node, std::uint64_t generation, const std::vector<Entry>& entries);
  // It may never have seen what is in front of that being applied.
  void went_on_from(NodeId node, Index index) {
    safety_.position(node, index);
    restores_soon(node, index);
  }
  [[nodiscard]] std::uint64_t generation() const { return ends_.size(); }  // the last one that was begun
  void restored(NodeId node, Index index) {
    safety_.position(node, index);
    ++restores_[node].count;
  }
  void restores_soon(NodeId node, Index index) {  // its host may be told first
    Index& last = restores_[node].last;
    last = std::max(last, index);
  }
  struct Restores {  // of whole states that a node took over
    std::uint64_t count = 0;
    Index last;  // what was applied up to here it may never have seen being applied
  };
  [[nodiscard]] Restores restores(NodeId node) const {
    const auto at = restores_.find(node);
    return at == restores_.end() ? Restores() : at->second;
  }
  void leads(NodeId node, Epoch epoch);
  // `sessions`: as its engine has them.
  void applied(NodeId node, Index index, const Bytes& digest, const Bytes& sessions);
  // It has applied the log up to some index in [from, to].
  void takes_for_removed(NodeId node, NodeId whom, Index from, Index to) {
    take("removal", removal_.taken_for_removed(node, whom, from, to));
  }
  [[nodiscard]] std::vector<NodeId> former_members() const { return removal_.former(); }
  void acknowledged(std::uint64_t command);
  void refused(std::uint64_t command);  // its client was told that nothing happened
  void final_state(NodeId node, Index applied);

  [[nodiscard]] auto place_of(std::uint64_t command) const { return durability_.place_of(command); }
  [[nodiscard]] Index last_committed() const { return safety_.last(); }
  // The least index that answers a read asked now. Where a read rides on a slot that is won after it came,
  // none that was decided before.
  [[nodiscard]] Index fresh_from() const {
    return witness_->nature().reads_take_slots ? safety_.last().next()
                                               : std::max(safety_.last(), changes_.last_told());
  }
  // In force as of the last committed membership entry; unset until there is one.
  [[nodiscard]] const std::optional<Membership>& membership() const { return membership_; }
  // By which a node counts quorums, where that is told by its log.
  [[nodiscard]] const Membership* members_at(NodeId node) const {
    const auto* copy = copies_.find(node);
    return copy != nullptr ? &copy->membership() : nullptr;
  }
  [[nodiscard]] std::size_t epochs() const { return elections_.epochs(); }
  [[nodiscard]] Epoch latest_epoch() const { return latest_epoch_; }  // in which one leads
  // An operator, or whoever asked for it, is told that leadership was handed over to `to`, by a node that is
  // in this epoch.
  void handed_over(NodeId to, Epoch epoch);
  [[nodiscard]] const check::LogCopies& copies() const { return copies_; }

 private:
  [[nodiscard]] bool lies(NodeId node) const { return (liars_ & check::set_of(node)) != 0; }
  void take(const char* property, std::optional<std::string> broken) {
    if (broken) fail(property, std::move(*broken));
  }
  void take(AcceptorJudge::Found found) {
    if (found) fail(found->property, std::move(found->what));
  }
  [[nodiscard]] bool copied() const { return witness_->nature().order == witness::Order::log; }
  [[nodiscard]] check::Standing standing_in(std::span<const Write> writes) const;
  void first_committed(const Entry& entry);
  [[nodiscard]] bool ends_generation(const replica::CommandBatch& batch) const;
  void count_votes(NodeId node);
  void judge_changes(NodeId node, const std::vector<Write>& writes);
  void judge_cut(NodeId node, const std::vector<Write>& writes);
  void judge_successor(NodeId leader, NodeId to);

  const WorkloadModel* model_;
  Companion* companion_ = nullptr;
  const Witness* witness_;
  bool protocols_ = true;
  std::vector<Index> ends_;  // of generations
  check::StateMachineSafety safety_;
  check::ElectionSafety elections_;
  check::LogMatching logs_;
  check::LogCopies copies_;
  check::Commitment commitment_{copies_};
  check::VoteQuorum votes_;
  AcceptorJudge acceptors_;
  Epoch latest_epoch_;
  witness::Pledges pledges_;  // of the message that is looked at
  Admission admission_;
  check::Durability durability_;
  check::DigestAgreement digests_;
  check::DigestAgreement sessions_;
  check::Removal removal_;
  check::Changes changes_{copies_};
  std::optional<Membership> membership_;
  Index membership_index_;
  std::map<NodeId, Restores> restores_;
  std::map<NodeId, Index> states_;  // durable up to here
  std::map<Epoch, NodeId> leaders_;
  check::NodeSet liars_ = 0;
  std::optional<Failure> failure_;
};

}  // namespace quorate::sim
