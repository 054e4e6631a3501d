// Discovery, phase 1: a leader that was elected learns the latest epoch that a quorum accepted, begins a
// later one, and gets the promise of a quorum to accept nothing of earlier ones. Its history must be as
// recent as those of that quorum; where one is more recent, it takes that over (the paper's phase 1, step 2).
//
// An epoch is promised to one leader alone, so it has one leader. The promise is durable before it is told.
#include <algorithm>
#include <utility>

#include "replog/zab/zab.h"

namespace quorate::zab {

Zab::Credential Zab::credential(const Learner& l) {
  return {std::max(l.current_epoch, l.zxid.epoch), l.zxid};
}

void Zab::on(Context& c, NodeId from, const FollowerInfo& m) {
  if (state_ != ServerState::leading || !plausible(m.accepted_epoch)) return;
  constexpr std::size_t most_learners = 256;
  Learner* l = learner(from);
  // One that this node does not know may know of members that it missed, as long as it is not in office.
  const bool known = membership().find(from) != nullptr || l != nullptr || phase_ == Phase::discovery;
  if (!known || learners_.size() >= most_learners) return;
  latest_epoch_ = std::max(latest_epoch_, m.accepted_epoch);
  if (l == nullptr) {
    const auto at = std::ranges::upper_bound(learners_, from, {}, &Learner::id);
    l = &*learners_.emplace(at, from, settings_.max_inflight, c.env.now);
  }
  l->heard = c.env.now;
  if (epoch_.none()) return choose_epoch(c);
  // It can follow in a later epoch only.
  const bool bound_to_another = m.accepted_epoch == epoch_ && m.accepted_leader != settings_.self;
  if (m.accepted_epoch > epoch_ || bound_to_another) return resign(c, settings_.self);
  send(c, from, LeaderInfo{epoch_, {}}, accepted_ticket_);
}

void Zab::choose_epoch(Context& c) {
  const auto follows = [&](NodeId id) { return id == settings_.self || learner(id) != nullptr; };
  if (!epoch_.none() || !has_quorum(follows)) return;
  epoch_ = std::max(accepted_.epoch, latest_epoch_).next();
  accept_epoch(epoch_, settings_.self);
  flush(c);
  for (const Learner& l : learners_) send(c, l.id, LeaderInfo{epoch_, {}}, accepted_ticket_);
}

// The leader asks again until it is answered, and whenever it does not know where this node's history ends.
void Zab::on(Context& c, NodeId from, const LeaderInfo& m) {
  if (state_ != ServerState::following || from != follows_ || m.epoch.none()) return;
  leader_heard_ = c.env.now;
  const bool to_another = accepted_.leader != from;
  if (m.epoch < accepted_.epoch || (m.epoch == accepted_.epoch && to_another))
    return send(c, from, FollowerInfo{accepted_.epoch, accepted_.leader}, accepted_ticket_);
  if (m.epoch > accepted_.epoch) {
    // Another leader may serve reads still, for it was promised that no later epoch begins. If one has begun,
    // a quorum kept that promise, and this node's does not matter any more.
    if (to_another && bound(c.env.now) && m.epoch != joined_) return;
    accept_epoch(m.epoch, from);
    in_step_ = false;
  }
  tell_position(c, m.behind);
}

void Zab::tell_position(Context& c, const std::optional<Zxid>& behind) {
  AckEpoch m{accepted_.epoch, current_epoch_, history_.last(), in_step_, lost_.has_value(), {}, {}, {}};
  if (behind) {
    if (const auto shared = history_.last_not_after(*behind)) {
      m.asked = behind;
      m.behind = *shared;
      m.history = history_.behind(shared->index, history_.last().index, settings_.max_batch_bytes);
    } else {  // that was cut away
      c.out.emit(replicated_log::SendSnapshot{follows_, accepted_.epoch});
    }
  }
  const Ticket durable = flush(c);
  send(c, follows_, std::move(m), durable);
}

void Zab::on(Context& c, NodeId from, AckEpoch& m) {
  Learner* l = heard_from_learner(c, from, m.epoch);
  if (l == nullptr || m.current_epoch > m.epoch || m.zxid.epoch > m.epoch) return;
  l->promised = true;
  l->abstains = m.abstains;
  l->current_epoch = m.current_epoch;
  l->zxid = m.zxid;
  if (phase_ == Phase::discovery) {
    take_history(c, m);
    conclude_discovery(c);
  } else if (l->flow != Learner::Flow::stream || !m.in_step) {
    synchronise(c, *l);
  }
}

void Zab::conclude_discovery(Context& c) {
  if (phase_ != Phase::discovery || epoch_.none() || accepted_ticket_ > settled_ || restoring_) return;
  if (!may_lead(c.env.now)) return resign(c, NodeId());  // it has learnt that it is no voter any more
  const Credential own = std::max(credential(), adopted_.value_or(Credential()));
  const Learner* ahead = nullptr;
  for (const Learner& l : learners_) {
    if (!l.promised || l.abstains || credential(l) <= own) continue;
    if (ahead == nullptr || credential(l) > credential(*ahead)) ahead = &l;
  }
  const auto promised = [&](NodeId id) {
    const Learner* l = learner(id);
    return id == settings_.self || (l != nullptr && l->promised && !l->abstains);
  };
  const auto not_ahead = [&](NodeId id) {
    return promised(id) && (id == settings_.self || credential(*learner(id)) <= own);
  };
  if (has_quorum(not_ahead)) return begin_synchronisation(c);
  if (ahead == nullptr || !has_quorum(promised)) return;
  if (ahead->zxid == history_.last()) {  // the same history, and it is known to be more recent than it looks
    adopted_ = credential(*ahead);
    return conclude_discovery(c);
  }
  if (std::exchange(source_, ahead->id) != ahead->id)
    send(c, ahead->id, LeaderInfo{epoch_, history_.last()}, accepted_ticket_);
}

// Of a follower whose history is more recent. What was committed with this node's help is in that history,
// too, so only what is not is dropped.
void Zab::take_history(Context& c, AckEpoch& m) {
  if (!m.asked || *m.asked != history_.last() || restoring_) return;  // the answer to an earlier question
  const Credential theirs{std::max(m.current_epoch, m.zxid.epoch), m.zxid};
  if (m.abstains || theirs <= credential() || !well_formed(m.behind, m.history, m.epoch)) return;
  source_ = NodeId();
  if (!truncate(c, m.behind)) return;
  if (history_.last() == m.behind && accept(c, std::move(m.history)) && history_.last() == m.zxid)
    adopted_ = theirs;
}

}  // namespace quorate::zab
