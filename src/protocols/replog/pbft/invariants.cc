// What must hold of one replica after every step. Properties between replicas are the checks' business.
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

std::optional<std::string> Pbft::check_invariants() const {
  if (!fault_.empty()) return std::nullopt;  // it stopped, and said why
  const auto broken = [this](const std::string& what) { return what + ": " + describe(); };
  if (executed_ - base_ != log_.size()) return broken("the log is not what was executed");
  if (logged_ < executed_) return broken("executed what is not in the log");
  if (cut_ > executed_ || base_ > cut_) return broken("cut what is not executed");
  if (!decided_.empty() && decided_.begin()->first <= executed_)
    return broken("decided slots were passed over");
  if (next_ <= stable_.index) return broken("the next slot is below the low watermark");
  if (next_.prev() > stable_.index + options_.window)
    return broken("accepted a run above the high watermark");
  if (!rounds_.empty() && rounds_.begin()->first <= stable_.index)
    return broken("rounds below the low watermark");
  if (!prepared_.empty() && prepared_.begin()->first <= stable_.index)
    return broken("certificates below the low watermark");
  if (changing_ && (!rounds_.empty() || !opening_.empty()))
    return broken("takes part in a view that it gave up");
  const auto ahead =
      std::ranges::count_if(changes_, [this](const auto& change) { return change.second.view > view_; });
  if (static_cast<std::size_t>(ahead) > notary_->faults())
    return broken("stays in a view that f + 1 replicas gave up");
  for (const auto& [first, round] : rounds_) {
    if (round.committed && !round.prepared) return broken("committed what is not prepared");
    if (round.prepared && !round.run) return broken("prepared what it did not accept");
  }
  if (requests_.size() != arrivals_.size()) return broken("requests and their order differ");
  return std::nullopt;
}

std::string Pbft::describe() const {
  std::string out =
      "pbft n" + to_string(settings_.self) + (changing_ ? " changes to view=" : " view=") + to_string(view_);
  if (!notary_) return out + " halted: " + fault_;
  out += " primary=" + to_string(notary_->primary(view_)) + " stable=" + to_string(stable_.index) +
         " executed=" + to_string(executed_) + " next=" + to_string(next_) + " log=(" + to_string(base_) +
         "," + to_string(logged_) + "] cut=" + to_string(cut_);
  if (!opening_.empty()) out += " opening=" + std::to_string(opening_.size());
  if (!requests_.empty()) out += " waiting=" + std::to_string(requests_.size());
  if (!decided_.empty()) out += " decided=" + to_string(decided_.rbegin()->first);
  if (!rounds_.empty()) out += " rounds=" + std::to_string(rounds_.size());
  if (!fault_.empty()) out += " halted: " + fault_;
  return out;
}

}  // namespace quorate::pbft
