// What must hold of one replica after every step. Properties between replicas are the checks' business.
#include <algorithm>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

std::optional<std::string> HotStuff::check_invariants() const {
  if (!fault_.empty()) return std::nullopt;  // it stopped, and said why
  const auto broken = [this](const std::string& what) { return what + ": " + describe(); };
  if (promise_.voted > view_) return broken("voted in a view to come");
  if (promise_.highest.view >= view_) return broken("stays in a view that is over");
  if (promise_.locked.view > promise_.highest.view) return broken("locked above the highest certificate");
  if (logged_ < executed_) return broken("executed what is not in the log");
  if (base_ > executed_ || (!log_.empty() && log_.back().last != executed_))
    return broken("the log is not what was executed");
  const auto dead = [this](const auto& known) { return known.second.block.view <= tip_view_; };
  if (std::ranges::any_of(blocks_, dead)) return broken("keeps blocks below what was executed");
  if (requests_.size() != arrivals_.size()) return broken("requests and their order differ");
  return std::nullopt;
}

std::string HotStuff::describe() const {
  std::string out = "hotstuff n" + to_string(settings_.self) + " view=" + to_string(view_);
  if (!notary_) return out + " halted: " + fault_;
  out += " leader=" + to_string(notary_->leader(view_)) + " voted=" + to_string(promise_.voted) +
         " locked=" + to_string(promise_.locked.view) + " highest=" + to_string(promise_.highest.view) +
         " tip=" + to_string(tip_view_) + " executed=" + to_string(executed_) + " log=(" + to_string(base_) +
         "," + to_string(logged_) + "]";
  if (!blocks_.empty()) out += " blocks=" + std::to_string(blocks_.size());
  if (!requests_.empty()) out += " waiting=" + std::to_string(requests_.size());
  if (!fault_.empty()) out += " halted: " + fault_;
  return out;
}

}  // namespace quorate::hotstuff
