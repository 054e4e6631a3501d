// A leader from its election to its end. It goes by itself when it does not hear a quorum any more, when its
// disk stalls, or when a later leader is in office; then it says so, and nobody waits for a time-out.
#include <algorithm>
#include <utility>

#include "replog/leading/standstill.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::lead(Context& c) {
  state_ = ServerState::leading;
  follows_ = vote_ = NodeId();
  in_step_ = false;
  phase_ = Phase::discovery;
  epoch_ = Epoch();
  elected_at_ = c.env.now;
  lenient_until_ = Instant::min();
  source_ = NodeId();
  adopted_.reset();
  open_bytes_ = 0;
  rounds_.restart();
  c.out.cancel_timer(election_timer);
  set_leader(c, NodeId(), accepted_.epoch);
  notify_all(c);
  choose_epoch(c);
  arm_tick(c);
}

// `successor` is to lead now: this node once more, in a later epoch, another, or whoever is elected.
void Zab::resign(Context& c, NodeId successor) {
  leave_office(c, successor);
  if (successor == settings_.self) return lead(c);
  successor.none() ? look(c) : follow(c, successor);
}

void Zab::leave_office(Context& c, NodeId successor) {
  for (const Learner& l : learners_) send(c, l.id, Resign{epoch_, successor, l.id == successor});
  for (const auto& proposal : std::exchange(proposals_, {})) refuse(c, proposal.id, Refusal::lost_leadership);
  if (change_) refuse(c, *std::exchange(change_, {}), Refusal::lost_leadership);
  transfer_.reset();
  learners_.clear();
  c.out.cancel_timer(tick_timer);
  set_leader(c, NodeId(), epoch_);
}

void Zab::on(Context& c, NodeId from, const Resign& m) {
  if (state_ != ServerState::following || from != follows_) return;
  const bool promised = m.epoch == accepted_.epoch && accepted_.leader == from;
  if (!promised && !(m.epoch.none() && leader_.none())) return;
  if (promised) bound_until_ = Instant::min();  // it serves nothing any more
  if (m.successor == settings_.self) return may_lead(c.env.now) ? lead(c) : look(c);
  m.successor.none() ? look(c) : follow(c, m.successor);
}

const Learner* Zab::learner(NodeId id) const {
  const auto at = std::ranges::lower_bound(learners_, id, {}, &Learner::id);
  return at == learners_.end() || at->id != id ? nullptr : &*at;
}

Learner* Zab::heard_from_learner(Context& c, NodeId from, Epoch epoch) {
  if (state_ != ServerState::leading || epoch != epoch_ || epoch.none()) return nullptr;
  Learner* l = learner(from);
  if (l == nullptr) return nullptr;
  l->heard = c.env.now;
  l->forgiven = false;
  return l;
}

void Zab::arm_tick(Context& c) {
  tick_due_ = c.env.now + settings_.heartbeat;
  c.out.set_timer(tick_timer, tick_due_);
}

void Zab::forgive_standing_still(Instant now) {
  const auto late = leading::standstill(tick_due_, now, settings_.heartbeat);
  if (!late) return;
  for (Learner& l : learners_) leading::forgive(l.heard, l.forgiven, *late, now);
  for (auto& write : unsettled_) leading::forgive(write.since, write.forgiven, *late, now);
}

bool Zab::quorum_heard(Instant now) const {
  const auto reached = [&](NodeId id) {
    const Learner* l = learner(id);
    // Whose promise does not count is of no help before there is an epoch: others may be, and wait.
    const bool helps = l != nullptr && !(l->abstains && phase_ == Phase::discovery);
    return id == settings_.self ? now : helps ? l->heard : elected_at_;
  };
  const bool lenient = now < lenient_until_ && membership().joint();
  const Instant heard =
      lenient ? quorum::agreed(membership().outgoing, Instant(), reached) : agreed<Instant>(reached);
  return heard + settings_.election_timeout >= now || excuse_.covers(heard, now);
}

void Zab::tick(Context& c) {
  const Instant now = c.env.now;
  forgive_standing_still(now);
  if (!quorum_heard(now)) return resign(c, NodeId());
  if (disk_stalled(now)) return hand_over(c);
  if (transfer_ && now >= transfer_->deadline) refuse(c, std::exchange(transfer_, {})->id, Refusal::busy);
  drop_departed(now);
  see_to_members(c);
  for (Learner& l : learners_) tend(c, l);
  source_ = NodeId();  // to be asked again
  conclude_discovery(c);
  if (state_ != ServerState::leading) return;
  ping(c);
  arm_tick(c);
}

// Says again what may have been lost.
void Zab::tend(Context& c, Learner& l) {
  const bool advanced = std::exchange(l.advanced, false);
  l.snapshot_tried = false;
  l.resent_behind.reset();
  if (epoch_.none()) return;
  const bool lost = l.flow == Learner::Flow::asked || l.flow == Learner::Flow::snapshot;
  if (!l.promised || (lost && phase_ != Phase::discovery))
    return send(c, l.id, LeaderInfo{epoch_, {}}, accepted_ticket_);
  if (phase_ == Phase::discovery) return;
  if (l.flow == Learner::Flow::diff) return send_diff(c, l);
  if (!l.current && l.match >= initial_) send(c, l.id, NewLeader{epoch_, {epoch_, initial_}});
  // A question only: the answer tells what of all that is on its way came.
  if (!advanced && l.match < history_.last().index)
    send(c, l.id, Propose{epoch_, l.next.prev(), {}, commit_});
}

void Zab::ping(Context& c) {
  rounds_.begin(c.env.now, commit_);
  for (Learner& l : learners_) {
    if (!l.promised) continue;
    l.commit_sent = std::max(l.commit_sent, std::min(l.match, commit_));
    send(c, l.id, Ping{epoch_, rounds_.latest(), commit_, in_office(), false});
  }
}

void Zab::on(Context& c, NodeId from, const Ping& m) {
  if (Learner* l = heard_from_learner(c, from, m.epoch); l != nullptr) {
    if (m.round > rounds_.latest() || m.round <= l->acked_round) return;
    if (!m.in_step && l->flow == Learner::Flow::stream) {  // it follows anew, after a restart perhaps
      l->flow = Learner::Flow::asked;
      send(c, from, LeaderInfo{epoch_, {}}, accepted_ticket_);
    }
    l->acked_round = m.round;
    l->committed = std::max(l->committed, m.commit);
    l->acked_sent = rounds_.sent_at(m.round).value_or(l->acked_sent);
    return confirm_reads(c);
  }
  if (!heard_from_leader(c, from, m.epoch)) return;
  if (m.in_office) set_leader(c, from, m.epoch);
  hear_commit(c, m.commit);
  // The leader may count on it that this node accepts no other epoch for a while. That rests on the epoch
  // alone: it must not wait for the log, or a slow disk would look like a lost node.
  bound_until_ = c.env.now + settings_.election_timeout;
  flush(c);
  // A removed member tells how far it knows the commits, and the leader then stops serving it. Only what is
  // durable counts: after a crash the member would know nothing of its removal, and nobody would tell it.
  const Index known = membership().find(settings_.self) == nullptr ? std::min(commit_, durable_) : Index();
  send(c, from, Ping{m.epoch, m.round, known, false, in_step_}, accepted_ticket_);
}

}  // namespace quorate::zab
