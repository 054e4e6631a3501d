// What a proposer does at intervals: it asks again for what may have been lost, and as leader keeps its lease
// alive.
#include <algorithm>
#include <utility>

#include "replog/leading/standstill.h"
#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

void MultiPaxos::arm_tick(Context& c) {
  tick_due_ = c.env.now + settings_.heartbeat;
  c.out.set_timer(tick_timer, tick_due_);
}

void MultiPaxos::tick(Context& c) {
  ask_for_promises(c);
  if (phase_ != Phase::leading) return arm_tick(c);
  forgive_standing_still(c.env.now);
  // A leader cut off from its acceptors must not keep clients waiting, nor others from leading.
  if (!heard_by_quorum(c.env.now)) return stand_down(c, NodeId());
  const bool excused = excuse_.covers(c.env.now, c.env.now) && !acceptor_.stalled(c.env.now, Excuse::longest);
  if (!excused && acceptor_.stalled(c.env.now, 3 * settings_.election_timeout)) return hand_over(c);
  if (transfer_ && c.env.now >= transfer_->deadline) {
    refuse(c, transfer_->id, Refusal::busy);
    transfer_.reset();
  }
  if (transfer_) continue_transfer(c);
  send_again(c);
  heartbeat(c);
  take_up(c);
  if (phase_ == Phase::leading) arm_tick(c);
}

void MultiPaxos::forgive_standing_still(Instant now) {
  const auto late = leading::standstill(tick_due_, now, settings_.heartbeat);
  if (!late) return;
  for (auto& peer : peers_) leading::forgive(peer.heard, peer.forgiven, *late, now);
  acceptor_.forgive(now, *late);
}

bool MultiPaxos::heard_by_quorum(Instant now) const {
  const Instant heard = quorum::agreed_by(quorums_.phase2, voters_, Instant::min(), [&](NodeId id) {
    if (id == settings_.self) return now;
    const Peer* peer = find(id);
    return peer == nullptr ? Instant::min() : peer->heard;
  });
  return heard + settings_.election_timeout >= now || excuse_.covers(heard, now);
}

// To those that live and have answered nothing since the last tick, or not for an open slot. One that holds
// all it was sent is left its time: its disk may be slow, or its answer was lost.
void MultiPaxos::send_again(Context& c) {
  constexpr unsigned patience = 5;
  const auto under_way = static_cast<unsigned>(settings_.round_trip / settings_.heartbeat);  // ticks
  for (auto& peer : peers_) {
    // Of what is decided by now it asks for what it lacks.
    if (peer.accepted.gaps()) peer.accepted.settled(acceptor_.decided());
    const Index missing = std::max(peer.accepted.upto(), acceptor_.decided()).next();
    const Index unanswered = peer.inflight.empty() ? Index() : peer.inflight.front();
    const bool stuck =
        (missing < next_ && missing == peer.missing) || (!unanswered.none() && unanswered == peer.unanswered);
    peer.missing = missing;
    peer.unanswered = unanswered;
    peer.waited = stuck ? peer.waited + 1 : 0;
    const Index sent = unanswered.none() ? missing : unanswered;
    const bool lost = stuck && (peer.held < sent || peer.waited >= patience);
    if (peer.waited <= under_way) continue;  // far apart, no answer can be here yet
    if (!lost || peer.heard + settings_.election_timeout < c.env.now) continue;
    peer.waited = 0;
    peer.accepted.settled(acceptor_.decided());
    peer.next = missing;
    peer.inflight.clear();
    peer.probing = true;
    push(c, peer);
  }
}

void MultiPaxos::heartbeat(Context& c) {
  const auto taken_over = all_proposed() ? std::optional(read_index()) : std::nullopt;
  rounds_.begin(c.env.now, taken_over);
  for (auto& peer : peers_) {
    const Index decided = std::min(acceptor_.decided(), peer.next.prev());
    peer.decided_told = std::max(peer.decided_told, decided);
    send(c, peer.id, Heartbeat{ballot_, decided, rounds_.latest(), taken_up_, taken_over});
  }
  confirm_reads(c);  // a leader may be a quorum by itself
}

void MultiPaxos::on(Context& c, NodeId from, const HeartbeatReply& m) {
  Peer* peer = find(from);
  if (phase_ != Phase::leading || m.ballot != ballot_ || peer == nullptr || m.round > rounds_.latest())
    return;
  peer->heard = c.env.now;
  peer->forgiven = false;
  peer->executed = std::max(peer->executed, m.executed);
  if (m.round > peer->acked_round) {
    peer->acked_round = m.round;
    peer->held = m.held;
    peer->acked_sent = rounds_.sent_at(m.round).value_or(peer->acked_sent);
  }
  if (m.executed > acceptor_.decided()) learn(c, from);
  confirm_reads(c);
  take_up(c);
}

// A leader that must go does not leave the cluster waiting: the voter that knows most is asked to lead at
// once.
void MultiPaxos::hand_over(Context& c) {
  const Peer* best = nullptr;
  for (const auto& peer : peers_) {
    const bool lives = peer.heard + settings_.election_timeout >= c.env.now;
    if (!lives || !std::ranges::binary_search(voters_, peer.id)) continue;
    if (best == nullptr || peer.accepted.upto() > best->accepted.upto()) best = &peer;
  }
  if (best != nullptr) send(c, best->id, TakeOver{ballot_});
  stand_down(c, NodeId());
}

}  // namespace quorate::multi_paxos
