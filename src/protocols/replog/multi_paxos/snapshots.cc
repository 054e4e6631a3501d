// Cutting the log behind a state, and states that travel. The state itself goes from host to host; here it is
// decided who needs one, whether a received one is wanted, and what it replaces (Paxos Made Live §5.5).
#include <algorithm>

#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/sound.h"

namespace quorate::multi_paxos {

void MultiPaxos::ask(Context& /*c*/, replicated_log::SnapshotAvailable& request) {
  const Index index = request.meta.index;
  if (restoring_ || index <= cut_ || index > executed_) return;
  // A node that joined with no membership of its own, and has not come to the first one in the log, does not
  // know who took part at this index: its snapshot would be of no use to anyone.
  const Membership& membership = membership_at(index);
  if (!valid(membership)) return;
  const Epoch epoch = index > acceptor_.base() ? acceptor_.at(index).epoch : request.meta.epoch;
  cut_ = index;
  acceptor_.cut({index, epoch, membership, request.meta.digest}, settings_.keep_entries,
                settings_.keep_bytes);
  while (configurations_.size() > 1 && configurations_[1].index <= index)
    configurations_.erase(configurations_.begin());
}

// One at a time for each node; how it ended is told by SnapshotDelivered.
void MultiPaxos::offer_snapshot(Context& c, NodeId to) {
  if (membership().find(to) == nullptr) return depose(c, to);
  if (restoring_ || !snapshots_under_way_.insert(to).second) return;
  c.out.emit(replicated_log::SendSnapshot{to, acceptor_.highest_round()});
}

// A leader that was removed is brought no state. One that needs a state never gets on, and its heartbeats
// would keep all from electing another. A promise to nobody pre-empts it.
void MultiPaxos::depose(Context& c, NodeId removed) {
  if (removed != leader_) return;
  acceptor_.promise({acceptor_.highest_round().next(), NodeId()});
  set_leader(c, NodeId());
}

void MultiPaxos::ask(Context& /*c*/, replicated_log::SnapshotDelivered& request) {
  snapshots_under_way_.erase(request.to);
}

// A snapshot holds decided values only, so one of any node is right; it is wanted if it is ahead. What was
// accepted behind it stays accepted.
void MultiPaxos::ask(Context& c, replicated_log::SnapshotReceived& request) {
  const SnapshotMeta& meta = request.meta;
  if (meta.index.value > max_slot || restoring_ || !valid(meta.membership)) return;
  if (meta.index <= acceptor_.decided()) return;  // so a leader that knows all there is has no use for it
  if (phase_ != Phase::follower) stand_down(c, NodeId());
  if (sound(request.epoch, acceptor_.highest_round())) acceptor_.heard_of(request.epoch);
  acceptor_.restore(meta);
  cut_ = configured_ = meta.index;
  configurations_ = {{meta.index, meta.membership}};
  void_changes_.clear();
  if (stop_told_ && stop_told_->index <= meta.index) stop_told_.reset();
  use_configuration();
  restoring_ = Restoring{flush(c), meta};
}

// The log is cut in front of a state that is durable already: now it becomes the live one. Decided values are
// held back until here, so the host sees them behind the Restore.
void MultiPaxos::finish_restore(Context& c) {
  executed_ = restoring_->meta.index;
  c.out.emit(replicated_log::Restore{restoring_->meta});
  restoring_.reset();
  tell_in_force(c);
  decided_more(c);
  if (fault_.empty() && !leader_.none()) learn(c, leader_);
}

}  // namespace quorate::multi_paxos
