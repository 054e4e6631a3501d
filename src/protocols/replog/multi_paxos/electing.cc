// Who proposes. Any number of proposers are safe; progress needs one (Paxos Made Simple §2.4). So each node
// follows the leader it hears, and refuses others while that one may hold a lease (Paxos Made Live §5.2).
// When a leader falls silent the next voters in turn ask, one after the other, whether a quorum would
// promise; only then a ballot is begun, so that a node with bad links pre-empts nobody.
#include <algorithm>

#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

// The timer is moved only when it must fire earlier; when it fires early, election_due() sets it again. So
// hearing from the leader, the common case, costs no effect.
void MultiPaxos::arm_election(Context& c, Duration wait) {
  election_deadline_ = c.env.now + wait;
  if (election_timer_at_ && *election_timer_at_ <= election_deadline_) return;
  election_timer_at_ = election_deadline_;
  c.out.set_timer(election_timer, election_deadline_);
}

// The voters behind the leader, in the order of their ids, come one after the other: the first one's attempt
// is over before the next begins.
void MultiPaxos::draw_patience(Context& c) {
  const auto behind = std::ranges::upper_bound(voters_, leader_);
  const auto self = std::ranges::lower_bound(voters_, settings_.self);
  const auto turns = (self - behind + static_cast<std::ptrdiff_t>(voters_.size())) %
                     static_cast<std::ptrdiff_t>(std::max<std::size_t>(voters_.size(), 1));
  const Duration step = settings_.round_trip;
  patience_ = settings_.election_timeout + (1 + 2 * turns) * step + c.env.rng.between(Duration::zero(), step);
  if (turn_ != Duration()) patience_ = settings_.election_timeout + turn_;
}

void MultiPaxos::election_due(Context& c) {
  if (phase_ == Phase::leading) return;
  if (c.env.now < election_deadline_) {
    election_timer_at_ = election_deadline_;
    c.out.set_timer(election_timer, election_deadline_);
    return;
  }
  if (phase_ == Phase::follower && excuse_.covers(bound_until_, c.env.now)) return arm_election(c, patience_);
  // Who stood still has not listened. Others may have stood still with it, the leader among them (a machine
  // that was paused): once, silence counts from now on.
  const bool stood_still = c.env.now - election_deadline_ > settings_.heartbeat;
  if (stood_still && phase_ == Phase::follower && !std::exchange(waited_again_, true))
    return arm_election(c, patience_);
  if (phase_ != Phase::follower) back_off();
  if (phase_ == Phase::preparing) stand_down(c, NodeId());
  poll(c);
}

// Paxos Made Moderately Complex §3: who does not get through waits, longer each time; with each proposal that
// is chosen, less (advance()).
void MultiPaxos::back_off() {
  back_off_ = std::min(settings_.election_timeout, std::max(settings_.round_trip, 2 * back_off_));
}

// Learners and nodes outside the configuration they know do not propose; nor does one whose disk does not
// take its promise, or that would break the one it gave its leader.
bool MultiPaxos::may_propose(Instant now) const {
  return std::ranges::binary_search(voters_, settings_.self) && !restoring_ && !lost_ &&
         promise_ticket_ <= settled_ && !acceptor_.stalled(now, 3 * settings_.election_timeout) &&
         !bound(now, settings_.self);
}

// "Each proposer remembers the highest-numbered proposal it has tried to begin" (Paxos Made Simple §2.5): as
// its own acceptor's promise.
Ballot MultiPaxos::next_ballot() const { return {acceptor_.highest_round().next(), settings_.self}; }

void MultiPaxos::poll(Context& c) {
  if (!leader_.none()) set_leader(c, NodeId());
  if (!may_propose(c.env.now)) {
    phase_ = Phase::follower;
    tell_members(c);
    return arm_election(c, patience_);
  }
  const Duration answers = 2 * settings_.round_trip;
  arm_election(c, answers + c.env.rng.between(Duration::zero(), settings_.round_trip + back_off_));
  phase_ = Phase::polling;
  ballot_ = next_ballot();
  willing_ = {settings_.self};
  for (const NodeId id : voters_) {
    if (id != settings_.self) send(c, id, Poll{ballot_, acceptor_.decided()});
  }
  count_willing(c);
}

// Who does not vote, and hears no leader, may be the last that knows who does: it tells them how far it is.
// This ballot nobody would promise.
void MultiPaxos::tell_members(Context& c) {
  if (std::ranges::binary_search(voters_, settings_.self)) return;
  for (const NodeId id : voters_) send(c, id, Poll{{Epoch(), settings_.self}, acceptor_.decided()});
}

void MultiPaxos::count_willing(Context& c) {
  if (phase_ != Phase::polling || willing_.size() < quorums_.phase1) return;
  // Since it asked, it may have learnt of members that a later ballot decided. Those are led in ballots above
  // that one only: what the members before them accepted behind the change must not count as the latest vote.
  if (ballot_.round <= acceptor_.highest_round()) return poll(c);
  prepare(c, ballot_, {});
}

// Time alone decides, not whether this node still follows that leader: the answered heartbeat extended its
// lease, whatever ballot was heard of since.
bool MultiPaxos::bound(Instant now, NodeId asking) const {
  return phase_ == Phase::leading || (asking != bound_to_ && now < bound_until_) || now < earlier_.until;
}

void MultiPaxos::on(Context& c, NodeId from, const Poll& m) {
  if (m.ballot.node != from) return;
  const bool known =
      m.decided >= acceptor_.base();  // else its slots are cut here: it can not be told of them
  const bool willing = known && m.ballot.round > acceptor_.promised().round && !restoring_ && !lost_ &&
                       !bound(c.env.now, from);
  send(c, from, PollReply{m.ballot, willing, acceptor_.promised(), acceptor_.decided(), taken_up_},
       promise_ticket_);
  if (!known) offer_snapshot(c, from);
  if (m.decided > acceptor_.decided()) learn(c, from);
}

void MultiPaxos::on(Context& c, NodeId from, const PollReply& m) {
  acceptor_.heard_of(m.promised.round);
  if (m.taken_up > taken_up_) {
    taken_up_ = m.taken_up;
    emit_committed(c);
  }
  if (m.decided > acceptor_.decided()) learn(c, from);
  if (phase_ != Phase::polling || m.ballot != ballot_ || !m.willing) return;
  if (!std::ranges::binary_search(voters_, from)) return;
  willing_.insert(from);
  count_willing(c);
}

}  // namespace quorate::multi_paxos
