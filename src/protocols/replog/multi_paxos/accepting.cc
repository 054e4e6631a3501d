// The acceptor's side of both phases (Paxos Made Simple §2.2; Paxos Made Moderately Complex §2.3): it may
// always answer a Prepare above its promise, and accepts what is not below it. Answers wait for the disk
// (§2.5).
#include <algorithm>

#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/sound.h"

namespace quorate::multi_paxos {

// Below the promise: its proposer is told, so that it need not wait in vain.
bool MultiPaxos::refused(Context& c, NodeId from, const Ballot& ballot) {
  const Ballot& promised = acceptor_.promised();
  if (ballot.round > promised.round || ballot == promised) return false;
  send(c, from, Preempted{promised}, promise_ticket_);
  return true;
}

void MultiPaxos::on(Context& c, NodeId from, const Prepare& m) {
  if (m.ballot.node != from || m.from.none() || restoring_ || refused(c, from, m.ballot)) return;
  // Who forgot its votes can not tell them, and who asks for what was cut away can not be told all.
  if (lost_) return;
  if (m.from <= acceptor_.base()) return offer_snapshot(c, from);
  if (!m.handed_over.none() && m.handed_over == earlier_.to) earlier_ = {};
  if (c.env.now < earlier_.until) return;
  const Ballot promised = acceptor_.promised();
  if (m.ballot != promised) {
    // Paxos Made Live §5.2: while a leader may hold a lease no other one is promised anything, unless it
    // asked for that.
    const bool handed_over = !promised.none() && m.handed_over == promised;
    if (!handed_over && bound(c.env.now, from)) return;
    if (phase_ != Phase::follower) stand_down(c, NodeId());
    acceptor_.promise(m.ballot);
    set_leader(c, NodeId());
    arm_election(c, patience_);
  }
  note_quorum(c, m.quorum);
  Promise promise{m.ballot, m.from, {}, {}, acceptor_.decided(), acceptor_.highest_round(), smallest_quorum_};
  promise.accepted = acceptor_.votes_from(m.from, settings_.max_batch_bytes, promise.upto);
  if (phase_ == Phase::follower) arm_election(c, patience_);  // who asks for the next part is not silent
  send(c, from, std::move(promise), flush(c));
}

// Whether a message of `from` as proposer of this ballot is to be obeyed. Whoever obeys has promised.
// Its phase 1 may have been among earlier members, which says nothing of a lease that later ones gave. So the
// bond to the leader before it stays, and until that ends this node is in no quorum of phase 1.
bool MultiPaxos::follow(Context& c, NodeId from, const Ballot& ballot) {
  if (ballot.node != from || refused(c, from, ballot)) return false;
  if (ballot != acceptor_.promised()) {
    if (from != bound_to_ && c.env.now < bound_until_)
      earlier_ = {c.env.now < earlier_.until ? Ballot() : acceptor_.promised(), bound_until_};
    acceptor_.promise(ballot);
  }
  if (phase_ != Phase::follower) stand_down(c, from);
  if (leader_ != from) {
    set_leader(c, from);
    back_off_ = {};
    draw_patience(c);
  } else {
    announce(c);
  }
  bound_to_ = from;
  bound_until_ = c.env.now + settings_.election_timeout;
  waited_again_ = false;
  arm_election(c, patience_);
  return true;
}

void MultiPaxos::on(Context& c, NodeId from, Accept& m) {
  if (!sound(m) || !follow(c, from, m.ballot)) return;
  if (!m.values.empty() && !restoring_) {
    // What is cut away here is decided: its proposer learns that from the answer to a heartbeat.
    const Index first = std::max(m.values.front().index, acceptor_.base().next());
    const Index last = m.values.back().index;
    notice_stop(c, m.values);
    const bool all = acceptor_.accept(std::move(m.values));
    if (acceptor_.contradicted())
      return halt(c,
                  "a proposer contradicts what was decided in slot " + to_string(*acceptor_.contradicted()));
    if (all && first <= last) send(c, from, Accepted{m.ballot, first, last}, flush(c));
  }
  told(c, from, m.decided);
}

void MultiPaxos::on(Context& c, NodeId from, const Decided& m) {
  if (follow(c, from, m.ballot)) told(c, from, m.decided);
}

void MultiPaxos::on(Context& c, NodeId from, const Heartbeat& m) {
  if (!follow(c, from, m.ballot)) return;
  if (m.taken_over) earlier_ = {};  // a quorum of the latest members has promised: earlier leases are over
  taken_up_ = std::max(taken_up_, m.taken_up);
  told(c, from, m.decided);
  if (!fault_.empty()) return;
  if (lost_ && !regained_at_) regained_at_ = m.taken_over;
  regain(c);
  flush(c);
  // Rests on the promise alone: it must not wait for the log, or a slow disk would look like a lost node.
  send(c, from, HeartbeatReply{m.ballot, m.round, acceptor_.held(), kept()}, promise_ticket_);
}

// The leader never tells more than it sent here: what is still missing will not come by itself.
void MultiPaxos::told(Context& c, NodeId from, Index decided) {
  if (restoring_) return;
  acceptor_.told(decided);
  decided_more(c);
  if (fault_.empty() && acceptor_.decided() < decided) learn(c, from);
}

}  // namespace quorate::multi_paxos
