// SNAP, and cutting the history behind the host's own state. The states travel between hosts.
#include <algorithm>

#include "replog/zab/zab.h"

namespace quorate::zab {

// Some entries in front of it stay in memory for learners that lag.
void Zab::ask(Context& /*c*/, replicated_log::SnapshotAvailable& request) {
  const Index index = request.meta.index;
  if (restoring_ || index <= snapshot_index_ || index > applied_ || index < history_.base().index) return;
  // Who joined, and has not come to an entry that says who takes part, has a state that is of no use to
  // others.
  if (!valid(membership_at(index))) return;
  staged_.emplace_back(SnapshotTaken{
      {index, history_.zxid(index).epoch, membership_at(index), std::move(request.meta.digest)}});
  snapshot_index_ = index;
  history_.cut(history_.kept_behind(index, settings_.keep_entries, settings_.keep_bytes));
  while (configs_.size() > 1 && configs_[1].index <= index) configs_.erase(configs_.begin());
}

// Only to who answers, and once in a heartbeat at most, should it not take what it is brought.
void Zab::bring_snapshot(Context& c, Learner& l) {
  const bool silent = l.heard + settings_.election_timeout < c.env.now;
  if (l.flow == Learner::Flow::snapshot || l.snapshot_tried || silent) return;
  l.snapshot_tried = true;
  l.flow = Learner::Flow::snapshot;
  c.out.emit(replicated_log::SendSnapshot{l.id, epoch_});
}

// Where the learner's history ends now it says itself.
void Zab::ask(Context& c, replicated_log::SnapshotDelivered& request) {
  Learner* l = state_ == ServerState::leading ? learner(request.to) : nullptr;
  if (l == nullptr || l->flow != Learner::Flow::snapshot) return;
  l->flow = Learner::Flow::asked;
  if (request.ok) send(c, l->id, LeaderInfo{epoch_, {}}, accepted_ticket_);
}

// A state holds only what was committed, whoever sent it: it is wanted if it is ahead. What this node holds
// behind it stays where the state's last entry is in its history. Else nothing of that was committed: all
// histories that hold a committed entry are the same up to there.
void Zab::ask(Context& c, replicated_log::SnapshotReceived& request) {
  const SnapshotMeta& meta = request.meta;
  const Zxid last{meta.epoch, meta.index};
  constexpr std::uint64_t max_index = std::uint64_t{1} << 62U;
  const bool sound = !meta.epoch.none() && plausible(meta.epoch) && meta.index.value <= max_index;
  const bool settled = state_ == ServerState::leading && phase_ != Phase::discovery;
  if (!sound || !valid(meta.membership) || settled || restoring_) return;
  const auto tell = [&] {
    if (state_ == ServerState::following && accepted_.leader == follows_) tell_position(c);
  };
  if (meta.index <= commit_) return tell();

  const bool continues = history_.contains(last);
  if (continues) {
    history_.cut(meta.index);
  } else {
    if (history_.last().index >= meta.index) staged_.emplace_back(TruncateFrom{commit_.next()});
    history_.begin_behind(last);
    for (auto& write : unsettled_) write.last = Index();  // the write below makes what is left durable
    durable_ = Index();
  }
  if (accepted_.epoch < meta.epoch) accept_epoch(meta.epoch, NodeId());
  staged_.emplace_back(SnapshotTaken{meta});
  snapshot_index_ = commit_ = meta.index;
  std::erase_if(configs_, [&](const Config& config) { return !continues || config.index <= meta.index; });
  configs_.insert(configs_.begin(), {meta.index, meta.membership});
  voters_ = membership().voters();
  restoring_ = Restoring{flush(c), meta};
  tell();
}

// The log is cut in front of a state that is durable already: now it becomes the live one. What is committed
// behind it is held back until here.
void Zab::finish_restore(Context& c) {
  applied_ = restoring_->meta.index;
  c.out.emit(replicated_log::Restore{restoring_->meta});
  restoring_.reset();
  config_changed(c);
}

}  // namespace quorate::zab
