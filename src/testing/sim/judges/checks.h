// All that is judged while a run goes on, fed by the probes around the protocols. What holds for the
// keyspace is judged here, and what holds for a protocol by the judge of its generation.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "check/changes.h"
#include "check/digest_agreement.h"
#include "check/durability.h"
#include "check/electorate.h"
#include "check/log_copies.h"
#include "check/removal.h"
#include "check/state_machine_safety.h"
#include "check/successions.h"
#include "core/descriptor.h"
#include "core/entry.h"
#include "replica/bft/council.h"
#include "replica/generation.h"
#include "replica/operations.h"
#include "sim/judges/admission.h"
#include "sim/judges/log_judge.h"
#include "sim/judges/protocol_judge.h"
#include "sim/judges/snapshot_judge.h"
#include "sim/kernel/verdict.h"
#include "sim/workloads/companion.h"
#include "sim/workloads/workload_model.h"

namespace quorate::sim {

[[nodiscard]] bool in_doubt(replica::Failure failure);  // the request may yet take effect

class Checks {
 public:
  // The keyspace begins with `first`, and may change to those of `later`, which outlive the checks.
  Checks(const WorkloadModel& model, const Descriptor& first, std::span<const Descriptor> later = {})
      : Checks(&model, first, later) {}
  // Without a model, the commands are of no clients.
  Checks(const WorkloadModel* model, const Descriptor& first, std::span<const Descriptor> later);

  void fail(std::string property, std::string what) { verdict_.fail(std::move(property), std::move(what)); }
  [[nodiscard]] const std::optional<Verdict::Failure>& failure() const { return verdict_.failure(); }
  void report_to(Verdict& above, std::string subject) { verdict_.report_to(above, std::move(subject)); }

  // The nodes ask for changes of members and protocol themselves, so nobody tells the checks of the requests.
  void asked_from_within() { from_within_ = true; }
  void tell(Companion& companion) { companion_ = &companion; }  // of commands
  void tell(LogJudge& judge) { log_judge_ = &judge; }           // likewise
  // This node does and says anything: nothing of it is judged, nor believed.
  void distrust(NodeId node) { liars_.insert(node); }
  void founded(const Membership& initial);
  // A change of members is asked for; `change_ended` is to be told its number, and how it ended.
  [[nodiscard]] std::size_t change_asked(std::vector<Member> members) {
    return changes_.asked(std::move(members));
  }
  void change_ended(std::size_t number, const replica::Outcome<Bytes>& outcome);
  // The same for a change of protocol.
  [[nodiscard]] std::size_t succession_asked(NodeId at, std::string protocol) {
    return successions_.asked(at, std::move(protocol));
  }
  void succession_ended(std::size_t number, const replica::Outcome<replica::Generation>& outcome);
  // Its state holds what was applied up to `applied`.
  void started(NodeId node, const Recovered& recovered, Index applied);
  // Its protocol of this generation was made from `recovered`. Tickets are that protocol's from now on.
  void runs(NodeId node, std::uint64_t generation, const Recovered& recovered, const Membership& initial);
  // A state up to here is durable: its own, or one that it received.
  void state_durable(NodeId node, Index upto) {
    Index& known = states_[node];
    known = std::max(known, upto);
  }
  // Its log was damaged, and is known to have been: these are its records, all that was left.
  void damaged(NodeId node, const std::map<RecordKey, Bytes>& records);
  void wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes);
  void offers(NodeId node, const SnapshotMeta& state);     // its host, to its protocol
  void durable(NodeId node, Ticket upto);                  // as the node is told
  void sends(NodeId node, NodeId to, const Bytes& frame);  // it leaves
  void lost(NodeId node);                                  // it will never come back
  void committed(NodeId node, const std::vector<Entry>& entries);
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
  // The least index that answers a read asked of this node now. Where a read rides on a slot that is won
  // after it came, none that was decided before.
  [[nodiscard]] Index fresh_from(NodeId node) const;
  // In force as of the last committed membership entry; unset until there is one.
  [[nodiscard]] const std::optional<Membership>& membership() const { return membership_; }
  [[nodiscard]] Index membership_index() const { return membership_index_; }
  [[nodiscard]] const ProtocolJudge& judge_of(NodeId node) const { return judges_[generation_of(node)]; }
  [[nodiscard]] std::size_t epochs() const;  // of all generations
  // An operator is told that leadership was handed over to `to`, by a node that is in this epoch.
  void handed_over(NodeId by, NodeId to, Epoch epoch);
  // Of the last generation.
  [[nodiscard]] const ProtocolJudge& last_judge() const { return judges_.back(); }
  [[nodiscard]] std::string_view protocol() const { return protocol_; }
  // The time that models are told with the command at hand, where members may lie.
  [[nodiscard]] std::optional<Duration> agreed_time() const {
    return last_judge().byzantine() ? std::optional(council_.time) : std::nullopt;
  }
  // Commands of clients that took effect under a Byzantine protocol.
  [[nodiscard]] std::uint64_t signed_commands() const { return signed_commands_; }
  [[nodiscard]] Epoch latest_epoch() const { return judges_.back().latest_epoch(); }
  [[nodiscard]] const check::LogCopies& copies() const { return judges_.back().copies(); }

 private:
  [[nodiscard]] bool lies(NodeId node) const { return liars_.contains(node); }
  void take(const char* property, std::optional<std::string> broken) {
    if (broken) fail(property, std::move(*broken));
  }
  [[nodiscard]] std::uint64_t generation_of(NodeId node) const {
    const auto at = generations_.find(node);
    return at == generations_.end() ? 0 : at->second;
  }
  void first_committed(const Entry& entry);
  void changed(const Entry& entry, Membership membership);
  [[nodiscard]] Bytes open_signed(const Entry& entry);  // its batch
  [[nodiscard]] bool carried(const replica::Command& command, const replica::Succession& asked);
  void succeed(const replica::Command& command, const Entry& entry);
  [[nodiscard]] bool one_epoch() const;
  void judge_cut(NodeId node, const std::vector<Write>& writes);

  const WorkloadModel* model_;
  Companion* companion_ = nullptr;
  LogJudge* log_judge_ = nullptr;
  Verdict verdict_;
  std::span<const Descriptor> later_;
  std::string_view protocol_;                    // of the last generation
  std::deque<ProtocolJudge> judges_;             // by generation
  std::vector<Index> ends_;                      // of all generations but the last
  std::map<NodeId, std::uint64_t> generations_;  // that each node runs
  check::StateMachineSafety safety_;
  SnapshotJudge snapshots_;
  Admission admission_;
  replica::Council council_;  // for its clock alone; the companions judge that by real time
  std::map<NodeId, Bytes>
      motions_;  // the last Succession that each voter of a Byzantine generation asked for
  std::uint64_t signed_commands_ = 0;
  check::Durability durability_;
  check::DigestAgreement digests_;
  check::DigestAgreement sessions_;
  check::Removal removal_;
  check::Changes changes_;
  check::Successions successions_;
  Membership initial_;
  std::optional<Membership> membership_;
  Index membership_index_;
  std::map<NodeId, Restores> restores_;
  std::map<NodeId, Index> states_;  // durable up to here
  std::set<NodeId> lost_;
  std::set<NodeId> liars_;
  bool from_within_ = false;
};

}  // namespace quorate::sim
