// A host's advice (core/advice.h). It moves time-outs, and ends a bond on which no lease rests (Paxos Made
// Live §5.2). Any number of proposers are safe, so when one stands is a matter of progress alone.
#include <tuple>
#include <utility>

#include "replog/leading/advised.h"
#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

void MultiPaxos::advise(Env& env, const Advice& advice, Out& out) {
  const auto before =
      std::tuple(settings_.election_timeout, settings_.round_trip, std::exchange(turn_, advice.turn));
  election_deadline_ += leading::heed(settings_, advice);
  if (!fault_.empty()) return;
  Context c{env, out};
  if (before != std::tuple(settings_.election_timeout, settings_.round_trip, turn_)) draw_patience(c);
  // The bond to a leader before that one stays.
  if (advice.gone && advice.gone == bound_to_ &&
      acceptor_.promised() == Ballot{advice.gone_epoch, advice.gone})
    bound_until_ = std::min(bound_until_, env.now);
  if (!advice.stand || phase_ == Phase::preparing || !may_propose(env.now)) return;
  poll(c);
  if (fault_.empty()) flush(c);
}

}  // namespace quorate::multi_paxos
