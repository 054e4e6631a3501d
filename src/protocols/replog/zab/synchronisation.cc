// Synchronisation, phase 2: each learner gets the leader's history. It says where its own ends. If that is in
// the leader's, DIFF: the rest follows. If not, TRUNC: it drops what the leader lacks, and says where it ends
// now. If it was cut away, SNAP: the host brings it a state.
//
// With NEWLEADER a learner that has the whole history of the new epoch makes that its currentEpoch. The order
// on the disk is what matters: history, currentEpoch, then the acknowledgement. Once a quorum acknowledged,
// the whole history counts as committed, whoever began it, and the leader is in office.
#include <algorithm>

#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::begin_synchronisation(Context& c) {
  phase_ = Phase::synchronisation;
  initial_ = history_.last().index;
  enter_epoch(epoch_);
  flush(c);
  for (Learner& l : learners_) {
    if (l.promised) synchronise(c, l);
  }
}

void Zab::synchronise(Context& c, Learner& l) {
  const auto shared = history_.last_not_after(l.zxid);
  if (!shared) return bring_snapshot(c, l);
  if (*shared != l.zxid) {
    l.flow = Learner::Flow::asked;
    return send(c, l.id, Trunc{epoch_, l.zxid, *shared});
  }
  l.next = shared->index.next();
  send_diff(c, l);
}

void Zab::send_diff(Context& c, Learner& l) {
  const Index behind = l.next.prev();
  if (behind < history_.base().index) return bring_snapshot(c, l);
  l.flow = Learner::Flow::diff;
  auto entries = history_.behind(behind, history_.last().index, settings_.max_batch_bytes);
  const Index end = behind + entries.size();
  send(c, l.id, Diff{epoch_, history_.zxid(behind), std::move(entries), commit_});
  if (end >= initial_) send(c, l.id, NewLeader{epoch_, {epoch_, initial_}});
}

// A quorum has made this epoch its own.
void Zab::take_office(Context& c) {
  phase_ = Phase::broadcast;
  set_leader(c, settings_.self, epoch_);
  for (const Learner& l : learners_) {
    if (l.promised) send(c, l.id, UpToDate{epoch_, commit_});
  }
  see_to_members(c);
}

void Zab::on(Context& c, NodeId from, const Trunc& m) {
  if (!heard_from_leader(c, from, m.epoch) || in_step_ || m.to >= m.from) return;
  if (history_.last() == m.from && !truncate(c, m.to)) return;
  tell_position(c);
}

void Zab::on(Context& c, NodeId from, Diff& m) {
  if (!well_formed(m.behind, m.entries, m.epoch) || !heard_from_leader(c, from, m.epoch)) return;
  if (!in_step_ && history_.last() != m.behind) return tell_position(c);
  in_step_ = true;
  take_proposals(c, m.behind.index, m.entries, m.commit);
}

void Zab::on(Context& c, NodeId from, const NewLeader& m) {
  if (!heard_from_leader(c, from, m.epoch) || !in_step_ || m.zxid.index > history_.last().index) return;
  enter_epoch(m.epoch);
  acknowledge(c);
}

void Zab::on(Context& c, NodeId from, const UpToDate& m) {
  if (!heard_from_leader(c, from, m.epoch)) return;
  set_leader(c, from, m.epoch);
  hear_commit(c, m.commit);
}

}  // namespace quorate::zab
