// A host's advice (core/advice.h). It moves time-outs, and ends a promise on which no lease rests (§6.4.1).
// Elections keep their rules: to stand early is as if the timer had been drawn short (§3.4).
#include <algorithm>

#include "replog/leading/advised.h"
#include "replog/raft/raft.h"

namespace quorate::raft {

void Raft::advise(Env& env, const Advice& advice, Out& out) {
  const Duration before = settings_.election_timeout;
  election_deadline_ += leading::heed(settings_, advice);
  turn_ = advice.turn;
  if (!fault_.empty()) return;
  if (settings_.election_timeout != before && election_timeout_ != Duration()) {  // the same draw, to scale
    constexpr std::int64_t parts = 1024;
    election_timeout_ = settings_.election_timeout *
                        std::max(parts, (election_timeout_ * parts + before / 2) / before) / parts;
  }
  if (state_ == State::follower && leader_ && advice.gone == leader_ && advice.gone_epoch == term_)
    leader_heard_ = Instant::min();
  if (!advice.stand || state_ == State::candidate || bound_to_a_leader(env.now)) return;
  Context c{env, out};
  if (state_ == State::pre_candidate) ++failed_campaigns_;  // so it fetches a log that it was refused for
  campaign(c, Campaign::pre_vote);
  if (fault_.empty()) flush(c);
}

}  // namespace quorate::raft
