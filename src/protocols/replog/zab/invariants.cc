// What must hold of one node after every step. Properties between nodes are the checks' business.
#include "replog/zab/zab.h"

namespace quorate::zab {

std::optional<std::string> Zab::check_invariants() const {
  if (!fault_.empty()) return std::nullopt;  // it stopped, and said why
  const auto broken = [this](const char* what) { return std::string(what) + ": " + describe(); };
  const Zxid last = history_.last();
  const Zxid base = history_.base();
  if (commit_ > last.index) return broken("committed what is not there");
  if (durable_ > last.index) return broken("durable behind the end of the history");
  if (base.index > snapshot_index_) return broken("history cut beyond the state");
  if (last.index < snapshot_index_) return broken("history ends in front of the state");
  if (last.epoch > accepted_.epoch) return broken("an entry of an epoch that was not accepted");
  if (current_epoch_ > accepted_.epoch) return broken("a currentEpoch that was not accepted");
  if (!restoring_ && applied_ > std::min(commit_, durable_))
    return broken("applied what is not committed, or not durable here");
  if (!staged_.empty() || accepted_dirty_ || current_dirty_)
    return broken("a change was not made durable at the end of its step");
  if (configs_.back().index > last.index) return broken("configuration without its entry");
  if (configs_.front().index > std::max(commit_, snapshot_index_))
    return broken("no committed configuration");
  if (!quorum::are_voters(voters_, membership()))
    return broken("voters differ from the configuration in force");
  if (state_ != ServerState::leading) {
    if (leader_ == settings_.self) return broken("leads, and does not");
    if (leader_.none() && !forwarded_.reads.empty()) return broken("reads wait for a leader that is none");
    const bool rests = proposals_.empty() && !rounds_.reads_out() && !rounds_.reads_wait() && !change_;
    if (!learners_.empty() || !rests) return broken("a leader's state without leadership");
    if (state_ == ServerState::looking && in_step_) return broken("in step with nobody");
    return std::nullopt;
  }
  if (lost_) return broken("leads, and lacks what it lost");
  if (in_office() != (leader_ == settings_.self)) return broken("in office, and not its own leader");
  if (phase_ != Phase::discovery && current_epoch_ != epoch_) return broken("an epoch that is not its own");
  if (!epoch_.none() && (accepted_.epoch != epoch_ || accepted_.leader != settings_.self))
    return broken("leads an epoch that it promised to another");
  if (commit_ == last.index && open_bytes_ != 0) return broken("all is committed, and some bytes are not");
  for (const Learner& l : learners_) {
    if (l.match > last.index ||
        (l.flow == Learner::Flow::stream && (l.next <= l.match || l.next > last.index.next())))
      return broken("a learner out of bounds");
  }
  return std::nullopt;
}

std::string Zab::describe() const {
  static constexpr const char* states[] = {"looking", "following", "leading"};
  static constexpr const char* phases[] = {"discovery", "synchronisation", "broadcast"};
  std::string text = std::string(states[static_cast<int>(state_)]) + " " +
                     quorate::to_string(state_ == ServerState::looking ? vote_ : follows_);
  if (state_ == ServerState::leading) text += std::string(" in ") + phases[static_cast<int>(phase_)];
  text += ", voters";
  for (const NodeId id : voters_) text += " " + quorate::to_string(id);
  for (const NodeId id : membership().outgoing) text += " -" + quorate::to_string(id);
  return text + ", accepted " + quorate::to_string(accepted_.epoch) + " of " +
         quorate::to_string(accepted_.leader) + ", current " + quorate::to_string(current_epoch_) +
         ", history " + to_string(history_.base()) + " to " + to_string(history_.last()) + ", durable " +
         quorate::to_string(durable_) + ", committed " + quorate::to_string(commit_) + ", applied " +
         quorate::to_string(applied_) + (in_step_ ? ", in step" : "") + (lost_ ? ", lost entries" : "");
}

}  // namespace quorate::zab
