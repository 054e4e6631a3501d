// Leadership is handed over by resigning in favour of another, once it has everything: the followers go to it
// at once, without an election.
#include <algorithm>

#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::ask(Context& c, replicated_log::TransferLeadership& request) {
  if (!in_office()) return refuse(c, request.id, leader_ ? Refusal::not_leader : Refusal::no_leader);
  if (request.to == settings_.self) return c.out.emit(replicated_log::LeaderChanged{leader_, epoch_});
  if (transfer_) return refuse(c, request.id, Refusal::change_pending);
  // Who is being removed could not be elected any more once the change is over.
  if (!std::ranges::binary_search(voters_, request.to) || learner(request.to) == nullptr)
    return refuse(c, request.id, Refusal::invalid);
  transfer_ = Transfer{request.id, request.to, c.env.now + settings_.election_timeout};
  go_on_with_transfer(c);
}

// Nothing new is proposed meanwhile. When all is committed no client is left with an unknown outcome.
void Zab::go_on_with_transfer(Context& c) {
  const Learner* to = learner(transfer_->to);
  const Index last = history_.last().index;
  if (to == nullptr || !to->current || to->match != last || commit_ != last) return;
  resign(c, to->id);
}

// To the one that has most, of those that will vote when a change that is under way is over.
void Zab::hand_over(Context& c) {
  const Learner* best = nullptr;
  for (const Learner& l : learners_) {
    const bool able = l.current && !l.abstains && std::ranges::binary_search(voters_, l.id) &&
                      l.heard + settings_.election_timeout >= c.env.now;
    if (able && (best == nullptr || l.match > best->match)) best = &l;
  }
  resign(c, best == nullptr ? NodeId() : best->id);
}

}  // namespace quorate::zab
