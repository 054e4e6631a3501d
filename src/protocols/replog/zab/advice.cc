// A host's advice (core/advice.h). It moves time-outs. A leader that is gone is one that has resigned without
// a successor. Nobody is asked to stand: whoever looks for a leader does so at every heartbeat.
#include "replog/leading/advised.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::advise(Env& env, const Advice& advice, Out& out) {
  leading::heed(settings_, advice);
  if (!fault_.empty() || advice.gone.none() || advice.gone_epoch.none()) return;
  Context c{env, out};
  on(c, advice.gone, Resign{advice.gone_epoch, NodeId(), false});
  if (fault_.empty()) flush(c);
}

}  // namespace quorate::zab
