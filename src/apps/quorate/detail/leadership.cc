#include "quorate/detail/leadership.h"

#include "quorate/detail/host.h"

namespace quorate::embedding {

Leadership::Leadership(runtime::Keyspace& keyspace, const NodeOptions& options)
    : keyspace_(keyspace), on_start_(options.on_leader_start), on_stop_(options.on_leader_stop) {
  keyspace_.on_leader_changed([this] { leader_changed(); });
  leader_changed();  // a node that is alone may lead from its first moment
}

void Leadership::end() {
  ++changes_;
  report_stop();
}

void Leadership::leader_changed() {
  ++changes_;
  report_stop();
  if (keyspace_.leader() == keyspace_.self()) confirm(changes_);
}

// A linearizable read returns only when all commands of earlier leaders are executed here.
void Leadership::confirm(std::uint64_t change) {
  keyspace_.read(replicated_log::ReadMode::quorum, [this, change](const replica::Outcome<Index>& outcome) {
    if (change != changes_) return;
    if (!outcome) {
      const bool may_succeed =
          outcome.error() != replica::Failure::stopping && outcome.error() != replica::Failure::invalid;
      return may_succeed ? confirm(change) : void();
    }
    started_ = true;
    if (on_start_) call_program("on_leader_start", [this] { on_start_(keyspace_.epoch().value); });
  });
}

void Leadership::report_stop() {
  if (std::exchange(started_, false) && on_stop_) call_program("on_leader_stop", on_stop_);
}

}  // namespace quorate::embedding
