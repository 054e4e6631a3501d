#include "api/etcd/physical.h"

#include "core/codec.h"
#include "models/etcd/store.h"

namespace quorate::api::etcd {

namespace {

// Each tick removes some rows. The leader's four ticks a second would outlast a client's patience, so this
// adds ticks in which no time passes. Leases may end later by as long as that takes, never sooner.
replica::Done sweep_on(Core& core, const CallPtr& call, std::int64_t revision) {
  return [&core, call, revision](const replica::Outcome<Bytes>& outcome) {
    if (!call->open()) return;
    const auto result = decode(outcome);
    if (!result || result->error != models::etcd::Error::none) return core.answer(*call, outcome);
    // The sweep goes through history in order. A later compaction only moves its end.
    const auto state = models::etcd::load_state(core.backend().engine());
    if (state.compacted >= revision && (state.sweep_to == 0 || state.sweep_revision > revision))
      return call->reply(core.front(result->revision).view(), {});
    const models::Tick tick{state.last_tick, state.ticks};
    core.backend().propose(models::etcd::command(models::etcd::Op::tick, codec::encode(tick).view()),
                           sweep_on(core, call, revision));
  };
}

}  // namespace

void compact_physically(Core& core, const CallPtr& call, const etcdserverpb::CompactionRequest& request) {
  core.propose(*call, models::etcd::Op::compact, request, sweep_on(core, call, request.revision()));
}

}  // namespace quorate::api::etcd
