#include "registry/variants.h"

#include "agreement/detector/detector.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/raft/raft.h"

namespace quorate::registry {

replicated_log::Factory raft_as_published(Duration range) {
  return [range](const replicated_log::Settings& settings, Recovered recovered) {
    return raft::make_raft_with({.pre_vote = false, .timeout_range = range}, settings, std::move(recovered));
  };
}

replicated_log::Factory flexible_paxos(std::size_t accept_quorum) {
  return [accept_quorum](const replicated_log::Settings& settings, Recovered recovered) {
    return multi_paxos::make_with({.accept_quorum = accept_quorum}, settings, std::move(recovered));
  };
}

Accrual watch_by_accrual(double threshold, std::span<const Duration> gaps) {
  const NodeId watched(1);
  Instant now;
  detector::Detector watcher(
      {.kind = detector::Kind::phi, .exponential = true, .timeout = 1h, .threshold = threshold}, {watched},
      now);
  for (const Duration gap : gaps) watcher.heard(watched, now += gap);
  Accrual result{.mistakes = watcher.mistakes()};
  while (!watcher.suspects(watched, now + result.detection)) result.detection += 1ms;
  return result;
}

}  // namespace quorate::registry
