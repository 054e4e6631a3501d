// The learner's side: who lacks values that were decided asks another node for them. It tells which values it
// has accepted in those slots; of these it only needs to hear that they are the ones.
#include <algorithm>

#include "core/codec.h"
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"
#include "replog/multi_paxos/sound.h"

namespace quorate::multi_paxos {

// One question at a time; an answer that was lost is missed by the next message that tells more.
void MultiPaxos::learn(Context& c, NodeId from) {
  if (restoring_ || (learning_until_ && c.env.now < *learning_until_)) return;
  learning_until_ = c.env.now + std::max(settings_.heartbeat, 2 * settings_.round_trip);
  const Index next = acceptor_.decided().next();
  send(c, from, Learn{next, acceptor_.runs(next, acceptor_.last())});
}

void MultiPaxos::on(Context& c, NodeId from, const Learn& m) {
  const Index decided = acceptor_.decided();
  if (m.from.none() || m.from > decided) return;
  // Who begins with the first slot must hear who took part there, which no slot tells.
  const bool first = m.from == Index(1);
  const Configuration& earliest = configurations_.front();
  const bool known = !first || (earliest.index.none() && valid(earliest.membership));
  if (m.from <= acceptor_.base() || !known) return offer_snapshot(c, from);
  Learned learned{m.from, {}, {}, decided, acceptor_.highest_round(), taken_up_};
  if (first) learned.initial = earliest.membership;
  Index slot = m.from;  // where the asker has another value, or none
  for (const Run& run : m.have) {
    while (slot <= std::min(run.last, decided) && acceptor_.at(slot).epoch == run.epoch) ++slot;
    if (slot <= run.last) break;
  }
  if (slot > m.from) learned.same = acceptor_.runs(m.from, slot.prev());
  learned.values = acceptor_.values(slot, decided, settings_.max_batch_bytes);
  send(c, from, std::move(learned));
}

void MultiPaxos::on(Context& c, NodeId from, Learned& m) {
  learning_until_.reset();
  if (restoring_ || m.decided.value > max_slot || !sound(m.values)) return;
  acceptor_.heard_of(m.round);
  // It may have been decided by who pre-empted this proposer.
  const bool proposes = phase_ == Phase::preparing || phase_ == Phase::leading;
  if (proposes && m.round > ballot_.round) stand_down(c, NodeId());
  taken_up_ = std::max(taken_up_, m.taken_up);
  const Index before = acceptor_.decided();
  // It joined without knowing anybody, or knows with which members it ended.
  if (before.none() && (lost_ || !valid(membership())) && valid(m.initial)) {
    configurations_.front().membership = m.initial;
    use_configuration();
    promise_ticket_ = c.out.persist({PutRecord{initial_key, codec::encode(m.initial)}});
    tell_in_force(c);
  }
  Index slot = m.from;
  for (const Run& run : m.same) {
    slot = std::max(slot, acceptor_.decided().next());
    while (slot <= run.last && slot == acceptor_.decided().next() && acceptor_.choose_own(run.epoch)) ++slot;
    if (slot <= run.last) break;
  }
  for (Entry& value : m.values) {
    if (value.index == acceptor_.decided().next()) acceptor_.choose(std::move(value));
  }
  if (acceptor_.decided() == before) return emit_committed(c);  // the take-up may be news
  decided_more(c);
  if (!fault_.empty()) return;
  pump(c);
  if (acceptor_.decided() < m.decided) learn(c, from);
}

}  // namespace quorate::multi_paxos
