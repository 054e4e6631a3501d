// Multi-Paxos (Lamport, The Part-Time Parliament, 1998, and Paxos Made Simple §3, 2001; van Renesse,
// Altinbuken, Paxos Made Moderately Complex, 2015; Chandra, Griesemer, Redstone, Paxos Made Live, 2007),
// whole: see README.md for the rules and where each lives. A plain protocol object of the replicated_log
// family.
//
// Fault model: crash and recovery with intact durable writes; messages lost, repeated, delayed, reordered.
// Malformed and impossible messages are dropped.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/descriptor.h"
#include "core/effects.h"
#include "core/excuse.h"
#include "core/replicated_log.h"
#include "replog/multi_paxos/acceptor.h"
#include "replog/multi_paxos/messages.h"
#include "replog/multi_paxos/peer.h"
#include "replog/multi_paxos/quorums.h"
#include "replog/multi_paxos/reads.h"

namespace quorate::multi_paxos {

struct Options {
  std::size_t accept_quorum = 0;            // so many acceptors choose this leader's values; 0: a majority
  std::size_t max_open_bytes = 64U << 20U;  // proposed or waiting to be, and not decided
  std::size_t max_ahead_bytes = 1U << 20U;  // accepted behind a gap
  std::size_t max_reads = 65'536;           // of this node's host, without an answer
};

enum class Phase : std::uint8_t {
  follower,
  polling,    // asks whether a quorum would promise
  preparing,  // phase 1
  leading,    // phase 2: the distinguished proposer
};
const char* to_string(Phase phase);

class MultiPaxos {
 public:
  using Message = multi_paxos::Message;
  using Request = replicated_log::Request;
  using Event = replicated_log::Event;
  using Out = Outbox<Message, Event>;
  using In = Input<Message, Request>;

  static constexpr TimerId election_timer{1};
  static constexpr TimerId tick_timer{2};  // of who prepares or leads
  static constexpr TimerId read_timer{3};  // of a follower with forwarded reads

  MultiPaxos(const replicated_log::Settings& settings, Options options, Recovered recovered);

  void start(Env& env, Out& out);
  void step(Env& env, In&& input, Out& out);
  void advise(Env& env, const Advice& advice, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;
  [[nodiscard]] Epoch known_epoch() const { return acceptor_.highest_round(); }

  // For tests and checks between nodes.
  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] const Acceptor& acceptor() const { return acceptor_; }
  [[nodiscard]] const Membership& membership() const { return configurations_.back().membership; }
  [[nodiscard]] bool lease_valid(Instant now) const;
  // Who asks for a promise would get none, for the sake of a leader that this node followed, or is.
  [[nodiscard]] bool bound(Instant now, NodeId asking) const;
  void canonical(Canonical& to) const;

 private:
  struct Packed {  // an Accept, as it is sent to all peers at the same place
    Ballot ballot;
    Index first;
    Index next;  // the leader's
    Index end;   // of what is in it
    Index decided;
    Bytes message;
  };
  struct Context {  // of a step
    Env& env;
    Out& out;
    Packed packed = {};
  };
  using Refusal = replicated_log::Refusal;

  struct Configuration {  // decided in slot `index`, and in force behind it; 0: the initial one
    Index index;
    Membership membership;
    Ticket noted = {};  // once this is durable, a restart finds it decided
  };
  struct Waiting {         // to be proposed
    std::uint64_t id = 0;  // of the request that ends with it
    EntryKind kind = EntryKind::payload;
    Bytes payload;
  };
  struct Proposal {  // of the host
    std::uint64_t id;
    Index last;
  };
  struct OwnVotes {  // the leader's own, on their way to its disk
    Ticket ticket;
    Index last;
  };
  struct Transfer {
    std::uint64_t id;
    NodeId to;
    Instant deadline;
  };
  struct Bond {  // a lease may rest on this node
    Ballot to;   // none: not known, or more than one
    Instant until = Instant::min();
  };
  struct Restoring {
    Ticket ticket;
    SnapshotMeta meta;
  };

  // multi_paxos.cc: dispatch, durability, what the host is told
  void receive(Context& c, NodeId from, Message&& message);
  void fired(Context& c, TimerId timer);
  void persisted(Context& c, Ticket upto);
  Ticket flush(Context& c);
  void set_leader(Context& c, NodeId leader);
  void announce(Context& c);
  void decided_more(Context& c);
  [[nodiscard]] Index kept() const;
  void emit_committed(Context& c);
  void refuse(Context& c, std::uint64_t id, Refusal reason) const;
  [[nodiscard]] Refusal not_here() const { return leader_ ? Refusal::not_leader : Refusal::no_leader; }
  void halt(Context& c, std::string reason);
  template <class M>
  void send(Context& c, NodeId to, M message, Ticket after = {}) {
    c.out.send(to, Message(std::move(message)), after);
  }

  // electing.cc: who proposes
  void arm_election(Context& c, Duration wait);
  void draw_patience(Context& c);
  void election_due(Context& c);
  void poll(Context& c);
  void tell_members(Context& c);
  void count_willing(Context& c);
  void back_off();
  [[nodiscard]] bool may_propose(Instant now) const;
  [[nodiscard]] Ballot next_ballot() const;
  void on(Context& c, NodeId from, const Poll& m);
  void on(Context& c, NodeId from, const PollReply& m);

  // preparing.cc: phase 1, the proposer's side
  void prepare(Context& c, Ballot ballot, Ballot handed_over);
  void ask_for_promises(Context& c);
  void ask_for_promise(Context& c, NodeId of, Index from);
  void note_quorum(Context& c, std::uint64_t quorum);
  void promised_by(Context& c, NodeId who);
  bool take_report(Context& c, std::vector<Vote>& votes, Index decided);
  [[nodiscard]] bool prepared() const;
  void lead(Context& c);
  void stand_down(Context& c, NodeId leader);
  void on(Context& c, NodeId from, Promise& m);
  void on(Context& c, NodeId from, const Preempted& m);

  // accepting.cc: the acceptor's side of both phases
  [[nodiscard]] bool follow(Context& c, NodeId from, const Ballot& ballot);
  [[nodiscard]] bool refused(Context& c, NodeId from, const Ballot& ballot);
  void told(Context& c, NodeId from, Index decided);
  void on(Context& c, NodeId from, const Prepare& m);
  void on(Context& c, NodeId from, Accept& m);
  void on(Context& c, NodeId from, const Decided& m);
  void on(Context& c, NodeId from, const Heartbeat& m);

  // leading.cc: phase 2, the proposer's side
  void ask(Context& c, replicated_log::Propose& request);
  void pump(Context& c);
  [[nodiscard]] std::optional<Entry> next_value();
  void propose(Context& c, std::vector<Entry> values);
  void push(Context& c, Peer& peer);
  [[nodiscard]] const Packed& pack(Context& c, Index first) const;
  void advance(Context& c);
  void tell_decided(Context& c);
  [[nodiscard]] Index chosen_upto() const;
  [[nodiscard]] bool all_proposed()
      const;  // what earlier ballots may have chosen: this leader knows all of it
  void on(Context& c, NodeId from, const Accepted& m);
  Peer* find(NodeId id);
  [[nodiscard]] const Peer* find(NodeId id) const;

  // heartbeat.cc: the leader's lease, and what it does at intervals
  void tick(Context& c);
  void arm_tick(Context& c);
  void forgive_standing_still(Instant now);
  void send_again(Context& c);
  void heartbeat(Context& c);
  void hand_over(Context& c);
  [[nodiscard]] bool heard_by_quorum(Instant now) const;
  void on(Context& c, NodeId from, const HeartbeatReply& m);

  // learning.cc: who lacks what was decided asks for it
  void learn(Context& c, NodeId from);
  void on(Context& c, NodeId from, const Learn& m);
  void on(Context& c, NodeId from, Learned& m);

  // snapshots.cc
  void offer_snapshot(Context& c, NodeId to);
  void depose(Context& c, NodeId removed);
  void ask(Context& c, replicated_log::SnapshotAvailable& request);
  void ask(Context& c, replicated_log::SnapshotReceived& request);
  void ask(Context& c, replicated_log::SnapshotDelivered& request);
  void finish_restore(Context& c);

  // membership.cc
  void ask(Context& c, replicated_log::Reconfigure& request);
  void notice_stop(Context& c, const std::vector<Entry>& values);
  [[nodiscard]] bool is_void(const Entry& change) const;
  void tell_coming(Context& c, Index slot, Membership coming);
  void tell_in_force(Context& c);
  void take_effect(Context& c, Configuration next);
  void take_up(Context& c);
  [[nodiscard]] bool awaits_take_up() const;
  void use_configuration();
  void rebuild_peers(Instant now);
  [[nodiscard]] const Membership& membership_at(Index index) const;
  [[nodiscard]] bool could_prepare(const Membership& next, Instant now) const;
  [[nodiscard]] bool could_take_up(const Membership& next, Instant now) const;
  [[nodiscard]] bool learners_ready(const Membership& next) const;
  [[nodiscard]] bool sole_voter() const { return voters_.size() == 1 && voters_.front() == settings_.self; }

  // rejoin.cc
  void regain(Context& c);

  // transfer.cc
  void ask(Context& c, replicated_log::TransferLeadership& request);
  void continue_transfer(Context& c);
  void on(Context& c, NodeId from, const TakeOver& m);

  // canonical.cc
  void write_proposer(Canonical& to) const;
  void write_time(Canonical& to) const;

  // asking.cc: reads
  void ask(Context& c, replicated_log::ReadBarrier& request);
  void admit_read(Context& c, NodeId from, std::uint64_t id, replicated_log::ReadMode mode);
  void start_read_round(Context& c);
  void confirm_reads(Context& c);
  void answer_reads(Context& c, const ReadsAsked& reads, Index index);
  void fail_reads(Context& c);
  void forward_reads(Context& c);
  void read_timer_fired(Context& c);
  [[nodiscard]] Index read_index() const { return std::max(acceptor_.decided(), taken_over_); }
  void on(Context& c, NodeId from, const ReadIndex& m);
  void on(Context& c, NodeId from, const ReadIndexReply& m);

  replicated_log::Settings settings_;
  Options options_;
  std::string fault_;  // why this node can not go on; empty while it can

  Acceptor acceptor_;
  Ticket promise_ticket_;  // of the latest promise
  Ticket settled_;         // all tickets up to it are durable

  // Who takes part.
  std::vector<Configuration> configurations_;  // decided; the last is in force
  std::optional<Configuration> stop_told_;     // accepted, not decided: it may come to nothing
  std::set<Index> void_changes_;               // decided, not executed: the host is told of no-ops there
  Index configured_;                           // decided slots were looked through up to here
  Index cut_;                                  // the latest durable snapshot's
  Index taken_up_;  // the latest change after which those that left are not needed any more
  bool remember_initial_ = false;
  std::vector<NodeId> voters_;
  Quorums quorums_;
  std::uint64_t smallest_quorum_ = 0;  // see quorums.h

  bool lost_ = false;                 // votes, with a damaged log: it promises nothing
  std::optional<Index> regained_at_;  // until it has all that was decided up to there

  // What the host knows.
  Index executed_;
  std::pair<NodeId, Epoch> announced_;
  std::optional<Restoring> restoring_;
  std::set<NodeId> snapshots_under_way_;
  std::optional<Instant> learning_until_;  // an answer is awaited

  // Whom this node follows, and how long it refuses others for that.
  NodeId leader_;
  NodeId bound_to_;  // none: to whom is not known any more
  Instant bound_until_ = Instant::min();
  Bond earlier_;  // to a leader before the one it follows: see follow()
  Instant election_deadline_;
  std::optional<Instant> election_timer_at_;
  Excuse excuse_;
  Duration patience_{};        // how long a silent leader is waited for
  Duration turn_{};            // as advised
  Duration back_off_{};        // between attempts to lead
  bool waited_again_ = false;  // since a leader was heard: this node had stood still, and waited once more

  // Of who asks to lead, or does.
  Phase phase_ = Phase::follower;
  Ballot ballot_;
  std::set<NodeId> willing_;
  Ballot handed_over_;
  Instant prepare_deadline_;
  std::set<NodeId> promisers_;         // with all their votes
  std::map<NodeId, Index> told_upto_;  // the last slot of which each has told its vote
  std::map<Index, Vote> reported_;     // of the highest ballot in each slot, not proposed again yet

  // Leader.
  Index next_;        // the first slot without a proposal in this ballot
  Index taken_over_;  // up to here, earlier ballots may have chosen something
  Index stop_;        // the latest slot with a change of members, which ends what this configuration decides
  Acceptance own_accepted_;
  std::deque<OwnVotes> own_votes_;
  std::vector<Peer> peers_;  // by id
  std::deque<Waiting> queue_;
  std::deque<Proposal> proposals_;
  std::size_t open_bytes_ = 0;
  std::optional<std::uint64_t> change_;  // id of the Reconfigure under way
  std::optional<Transfer> transfer_;
  bool lease_given_up_ = false;  // a TakeOver went out in this ballot
  Instant tick_due_;
  leading::Rounds rounds_;

  // Follower.
  ForwardedReads forwarded_;
};

// The erased form. Fails by an immediate Halt event at start when what was recovered contradicts itself.
std::unique_ptr<replicated_log::Protocol> make_multi_paxos(const replicated_log::Settings& settings,
                                                           Recovered recovered);
std::unique_ptr<replicated_log::Protocol> make_with(const Options& options,
                                                    const replicated_log::Settings& settings,
                                                    Recovered recovered);
[[nodiscard]] std::span<const ProtocolOption> options();  // those that a configuration may set
[[nodiscard]] std::vector<Write> begin_with(const SnapshotMeta& state);
// See replicated_log::Rejoin.
[[nodiscard]] std::expected<std::vector<Write>, std::string> rejoin(NodeId self,
                                                                    const std::map<RecordKey, Bytes>& records,
                                                                    const std::optional<SnapshotMeta>& state);

}  // namespace quorate::multi_paxos
