// ZAB (Junqueira, Reed, Serafini 2011) with the election, the kinds of synchronisation and the terms of
// ZooKeeper: see README.md for the rules and where each lives. A plain protocol object of the replicated_log
// family: inputs go in, ordered effects come out.
//
// Fault model: crash and recovery with intact durable writes, messages lost, repeated, delayed, reordered;
// and logs damaged in a way that shows, of a minority of the voters (rejoin.cc). Malformed and impossible
// messages are dropped.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/effects.h"
#include "core/excuse.h"
#include "core/replicated_log.h"
#include "quorum/quorum.h"
#include "replog/leading/forwarded_reads.h"
#include "replog/leading/rounds.h"
#include "replog/zab/history.h"
#include "replog/zab/learner.h"
#include "replog/zab/messages.h"

namespace quorate {
class Canonical;
}

namespace quorate::zab {

enum class Phase : std::uint8_t { discovery, synchronisation, broadcast };

struct Options {                            // more is refused as busy
  std::size_t max_open_bytes = 64U << 20U;  // proposed and not committed
  std::size_t max_reads = 65'536;           // of this node's host, without an answer
};

class Zab {
 public:
  using Message = zab::Message;
  using Request = replicated_log::Request;
  using Event = replicated_log::Event;
  using Out = Outbox<Message, Event>;
  using In = Input<Message, Request>;

  static constexpr TimerId election_timer{1};  // of who does not lead
  static constexpr TimerId tick_timer{2};      // of who does
  static constexpr TimerId read_timer{3};      // of a follower whose reads wait for the leader

  Zab(const replicated_log::Settings& settings, Recovered recovered, Options options = {});

  void start(Env& env, Out& out);
  void step(Env& env, In&& input, Out& out);
  void advise(Env& env, const Advice& advice, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

  // For tests.
  [[nodiscard]] ServerState state() const { return state_; }
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] const AcceptedEpoch& accepted_epoch() const { return accepted_; }
  [[nodiscard]] Epoch current_epoch() const { return current_epoch_; }
  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] Index commit() const { return commit_; }
  [[nodiscard]] const Membership& membership() const { return configs_.back().membership; }
  [[nodiscard]] bool lease_valid(Instant now) const;
  [[nodiscard]] bool bound(Instant now) const { return now < bound_until_; }  // to a leader, by a promise
  void canonical(Canonical& to) const;

 private:
  using Refusal = replicated_log::Refusal;

  struct Packed {  // a Propose, as it goes to all that are at the same place
    Index behind;
    Index last;  // of the history
    Index commit;
    Index end;  // of what is in it
    Bytes message;
  };
  struct Context {  // of a step
    Env& env;
    Out& out;
    Packed packed = {};
  };
  struct Credential {  // by which the most recent history is known
    Epoch peer_epoch;
    Zxid zxid;
    friend auto operator<=>(const Credential&, const Credential&) = default;
  };
  struct Candidate {  // to lead
    Credential has;
    NodeId id;
    friend auto operator<=>(const Candidate&, const Candidate&) = default;
  };
  struct Config {  // a membership and the entry, or snapshot, that it came with; 0: the initial one
    Index index;
    Membership membership;
  };
  struct Unsettled {  // a write to the log that is not durable yet
    Ticket ticket;
    Index last;
    Instant since;
    bool forgiven = false;  // as Learner::forgiven
  };
  struct Restoring {
    Ticket ticket;
    SnapshotMeta meta;
  };
  struct Elector {  // what was heard of another in elections
    Notification said;
    Instant at;
    Instant answered = Instant::min();  // when it was told something in return
  };
  struct Proposal {
    std::uint64_t id;
    Index last;
  };
  struct Transfer {
    std::uint64_t id;
    NodeId to;
    Instant deadline;
  };

  // recovery.cc
  void recover_records(const Recovered& recovered);
  void recover_history(Recovered& recovered);

  // zab.cc: dispatch, durability, what is committed
  void receive(Context& c, NodeId from, Message&& message);
  void fired(Context& c, TimerId timer);
  void persisted(Context& c, Ticket upto);
  [[nodiscard]] bool plausible(Epoch epoch) const;
  Ticket flush(Context& c);
  void set_leader(Context& c, NodeId leader, Epoch epoch);
  void set_commit(Context& c, Index index);
  void emit_committed(Context& c);
  void refuse(Context& c, std::uint64_t id, Refusal reason) const;
  void halt(Context& c, std::string reason);
  [[nodiscard]] bool disk_stalled(Instant now) const;
  template <class M>
  void send(Context& c, NodeId to, M message, Ticket after = {}) {
    c.out.send(to, Message(std::move(message)), after);
  }
  template <class F>
  void for_each_member(F&& f) const {  // but this node
    for (const auto* list : {&membership().members, &membership().departing}) {
      for (const Member& member : *list) {
        if (member.id != settings_.self) f(member.id);
      }
    }
  }

  // accepting.cc: what comes to be in the history, at any node
  [[nodiscard]] static bool well_formed(Zxid behind, const std::vector<Entry>& entries, Epoch epoch);
  [[nodiscard]] bool accept(Context& c, std::vector<Entry> entries);
  [[nodiscard]] bool truncate(Context& c, Zxid to);
  void accept_epoch(Epoch epoch, NodeId leader);
  void enter_epoch(Epoch epoch);

  // election.cc
  void look(Context& c);
  void follow(Context& c, NodeId leader, Epoch in_office = {});
  void election_due(Context& c);
  void canvass(Context& c);
  void notify(Context& c, NodeId to) const;
  void notify_all(Context& c) const;
  [[nodiscard]] Candidate best_candidate(Instant now) const;
  void choose(Context& c);
  [[nodiscard]] const Notification* heard(NodeId from, Instant now) const;
  [[nodiscard]] bool reaches_quorum(Instant now) const;
  [[nodiscard]] bool may_lead(Instant now) const;
  [[nodiscard]] bool stands(Instant now) const;
  [[nodiscard]] Credential credential() const;
  [[nodiscard]] static Credential credential(const Learner& l);
  void hear_of_leader(Context& c, NodeId from, const Notification& m);
  void on(Context& c, NodeId from, const Notification& m);

  // leading.cc: a leader's time in office, from its election on
  void lead(Context& c);
  void resign(Context& c, NodeId successor);
  void leave_office(Context& c, NodeId successor);
  void tick(Context& c);
  void arm_tick(Context& c);
  void forgive_standing_still(Instant now);
  void ping(Context& c);
  void tend(Context& c, Learner& l);
  [[nodiscard]] bool quorum_heard(Instant now) const;
  [[nodiscard]] bool in_office() const {
    return state_ == ServerState::leading && phase_ == Phase::broadcast;
  }
  [[nodiscard]] const Learner* learner(NodeId id) const;
  Learner* learner(NodeId id) { return const_cast<Learner*>(std::as_const(*this).learner(id)); }
  Learner* heard_from_learner(Context& c, NodeId from, Epoch epoch);
  void on(Context& c, NodeId from, const Ping& m);
  void on(Context& c, NodeId from, const Resign& m);

  // discovery.cc
  void choose_epoch(Context& c);
  void conclude_discovery(Context& c);
  void take_history(Context& c, AckEpoch& m);
  void tell_position(Context& c, const std::optional<Zxid>& behind = {});
  void on(Context& c, NodeId from, const FollowerInfo& m);
  void on(Context& c, NodeId from, const LeaderInfo& m);
  void on(Context& c, NodeId from, AckEpoch& m);

  // synchronisation.cc
  void begin_synchronisation(Context& c);
  void synchronise(Context& c, Learner& l);
  void send_diff(Context& c, Learner& l);
  void take_office(Context& c);
  void on(Context& c, NodeId from, const Trunc& m);
  void on(Context& c, NodeId from, Diff& m);
  void on(Context& c, NodeId from, const NewLeader& m);
  void on(Context& c, NodeId from, const UpToDate& m);

  // broadcast.cc
  void ask(Context& c, replicated_log::Propose& request);
  void append_own(Context& c, std::vector<Entry> entries);
  void broadcast(Context& c);
  void stream(Context& c, Learner& l);
  const Packed& proposals_behind(Context& c, Index behind) const;
  void advance(Context& c);
  void tell_commit(Context& c);
  [[nodiscard]] bool heard_from_leader(Context& c, NodeId from, Epoch epoch);
  void take_proposals(Context& c, Index behind, std::vector<Entry>& entries, Index commit);
  void acknowledge(Context& c, bool missing = false);
  void hear_commit(Context& c, Index commit);
  void on(Context& c, NodeId from, Propose& m);
  void on(Context& c, NodeId from, const Ack& m);
  void on(Context& c, NodeId from, const Commit& m);

  // reconfiguration.cc
  void ask(Context& c, replicated_log::Reconfigure& request);
  void append_membership(Context& c, Membership next);
  void take_effect(Context& c, Config config);
  void roll_back_configs(Context& c, Index behind);
  void config_changed(Context& c);
  void see_to_members(Context& c);
  void go_on_with_change(Context& c);
  void drop_departed(Instant now);
  [[nodiscard]] const Membership& membership_at(Index index) const;
  [[nodiscard]] bool learners_ready(const Membership& next) const;
  [[nodiscard]] bool alone() const;
  [[nodiscard]] static bool valid(const Membership& membership);
  template <class T, class Reached>
  [[nodiscard]] T agreed(Reached&& reached) const {  // by quorums of the old and of the new configuration
    const T now = quorum::agreed(voters_, T{}, reached);
    const auto& outgoing = membership().outgoing;
    return outgoing.empty() ? now : std::min(now, quorum::agreed(outgoing, T{}, reached));
  }
  template <class Vote>
  [[nodiscard]] bool has_quorum(Vote&& vote) const {  // of both, too; vote(id): whether it does
    if (voters_.empty()) return false;
    const auto tally = [&](NodeId id) { return vote(id) ? 1 : 0; };
    return quorum::tally(voters_, tally) == quorum::Tally::won &&
           quorum::tally(membership().outgoing, tally) == quorum::Tally::won;
  }

  // transfer.cc
  void ask(Context& c, replicated_log::TransferLeadership& request);
  void go_on_with_transfer(Context& c);
  void hand_over(Context& c);

  // reads.cc
  void ask(Context& c, replicated_log::ReadBarrier& request);
  void admit(Context& c, NodeId from, std::uint64_t id, replicated_log::ReadMode mode);
  void begin_read_round(Context& c);
  void confirm_reads(Context& c);
  void answer(Context& c, const leading::ReadsAsked& reads, Index index) const;
  void fail_reads(Context& c);
  void forward_reads(Context& c);
  void read_due(Context& c);
  void on(Context& c, NodeId from, const Sync& m);
  void on(Context& c, NodeId from, const SyncReply& m);

  // snapshots.cc
  void ask(Context& c, replicated_log::SnapshotAvailable& request);
  void ask(Context& c, replicated_log::SnapshotReceived& request);
  void ask(Context& c, replicated_log::SnapshotDelivered& request);
  void bring_snapshot(Context& c, Learner& l);
  void finish_restore(Context& c);

  // canonical.cc
  void write_leader(Canonical& to) const;
  void write_reads(Canonical& to) const;

  // rejoin.cc
  void regain(Context& c);

  replicated_log::Settings settings_;
  Options options_;
  std::string fault_;  // why this node can not go on; empty while it can

  // Durable. Memory may be ahead of the disk by what is staged or unsettled.
  AcceptedEpoch accepted_;
  Epoch current_epoch_;
  History history_;
  Index snapshot_index_;         // of the latest; what is behind the history's base may still be kept
  std::vector<Config> configs_;  // by index; the last is in force
  std::vector<NodeId> voters_;   // of the one in force
  bool remember_initial_ = false;
  std::optional<Epoch> lost_;  // see Lost

  // Writes of this step, and what earlier ones are on their way to the disk.
  bool accepted_dirty_ = false;
  bool current_dirty_ = false;
  std::vector<Write> staged_;
  Ticket accepted_ticket_;  // of the latest acceptedEpoch
  Ticket current_ticket_;   // of the latest currentEpoch
  Ticket settled_;          // all tickets up to it are durable
  std::deque<Unsettled> unsettled_;
  Index durable_;  // the history is, up to here
  std::optional<Restoring> restoring_;

  ServerState state_ = ServerState::looking;
  NodeId leader_;  // in office
  std::pair<NodeId, Epoch> announced_;
  Index commit_;
  Index applied_;  // handed to the host

  // Elections.
  std::map<NodeId, Elector> electors_;
  NodeId vote_;
  bool stood_ = false;                   // when that was last told
  std::optional<Instant> agreed_since_;  // a quorum votes for this node
  Instant bound_until_ =
      Instant::min();  // to a leader: until then no other is followed before it is in office

  // Of a follower.
  NodeId follows_;
  Epoch joined_;          // the leader said that it is in office in this epoch
  bool in_step_ = false;  // its history is a prefix of the leader's
  Instant leader_heard_;
  Excuse excuse_;
  Instant timer_due_;
  bool waited_again_ = false;  // since it was heard: a time-out came late, and was waited for once more
  leading::ForwardedReads forwarded_;

  // Of a leader.
  Phase phase_ = Phase::discovery;
  Epoch epoch_;  // none until it is chosen
  Instant elected_at_;
  Epoch latest_epoch_;                 // that any other was heard to have accepted
  NodeId source_;                      // the follower whose history it takes over
  std::optional<Credential> adopted_;  // and whose credential it has, then
  Index initial_;                      // the history up to here is that of the new epoch
  std::vector<Learner> learners_;      // by id
  Instant tick_due_;
  Instant lenient_until_ = Instant::min();  // voters that are new may be yet to start
  std::deque<Proposal> proposals_;
  std::size_t open_bytes_ = 0;
  std::optional<std::uint64_t> change_;  // id of the Reconfigure under way
  std::optional<Transfer> transfer_;
  leading::Rounds rounds_;  // of pings
};

// The erased form. Fails by an immediate Halt event at start when what was recovered contradicts itself.
std::unique_ptr<replicated_log::Protocol> make_zab(const replicated_log::Settings& settings,
                                                   Recovered recovered);
std::unique_ptr<replicated_log::Protocol> make_zab_with(const Options& options,
                                                        const replicated_log::Settings& settings,
                                                        Recovered recovered);
[[nodiscard]] std::vector<Write> begin_with(const SnapshotMeta& state);
[[nodiscard]] std::expected<std::vector<Write>, std::string> rejoin(NodeId self,
                                                                    const std::map<RecordKey, Bytes>& records,
                                                                    const std::optional<SnapshotMeta>& state);

}  // namespace quorate::zab
