#include "etcd/api/physical.h"

#include <boost/asio/steady_timer.hpp>

#include "core/codec.h"
#include "etcd/model/store.h"

namespace quorate::api::etcd {

namespace {

// Each tick removes some rows. The leader's four ticks a second would outlast a client's patience, so this
// adds ticks with the reading of no clock. No time passes up to such a tick, nor from it to the next one. So
// leases may end later by as long as the sweep takes, never sooner.
struct Sweeper {
  void operator()(const replica::Outcome<Bytes>& outcome) const {
    if (!call->open()) return;
    const auto result = decode(outcome);
    if (!result || result->error != models::etcd::Error::none) return core.answer(*call, outcome);
    // The sweep goes through history in order. A later compaction only moves its end.
    const auto state = models::etcd::load_state(core.backend().engine());
    if (state.compacted >= revision && (state.sweep_to == 0 || state.sweep_revision > revision))
      return call->reply(core.front(result->revision).view(), {});
    if (state.ticks != ticks) return tick(state.ticks);
    // The tick did not count: where members may lie, one counts only after their agreed time has moved.
    const auto timer = std::make_shared<boost::asio::steady_timer>(core.io(), std::chrono::milliseconds(50));
    timer->async_wait([self = *this, timer, counted = state.ticks](const auto&) {
      if (self.call->open()) self.tick(counted);
    });
  }

  void tick(std::uint64_t counted) const {
    const Bytes encoded = codec::encode(models::Tick{{}, counted});
    core.backend().propose(models::etcd::command(models::etcd::Op::tick, encoded.view()),
                           Sweeper{core, call, revision, counted});
  }

  Core& core;
  CallPtr call;
  std::int64_t revision;
  std::optional<std::uint64_t> ticks{};  // that had counted before the one that was proposed last
};

}  // namespace

void compact_physically(Core& core, const CallPtr& call, const etcdserverpb::CompactionRequest& request) {
  core.propose(*call, models::etcd::Op::compact, request, Sweeper{core, call, request.revision()});
}

}  // namespace quorate::api::etcd
