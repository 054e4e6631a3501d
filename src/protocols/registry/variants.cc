#include "registry/variants.h"

#include "agreement/detector/detector.h"
#include "chain/pow/race.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/raft/raft.h"

namespace quorate::registry {

replicated_log::Factory raft_as_published(Duration range, bool pre_vote) {
  return [range, pre_vote](const replicated_log::Settings& settings, Recovered recovered) {
    return raft::make_raft_with({.pre_vote = pre_vote, .timeout_range = range}, settings,
                                std::move(recovered));
  };
}

replicated_log::Factory flexible_paxos(std::size_t accept_quorum) {
  return [accept_quorum](const replicated_log::Settings& settings, Recovered recovered) {
    return multi_paxos::make_with({.accept_quorum = accept_quorum}, settings, std::move(recovered));
  };
}

chain::Factory honest_miner(double share, std::uint64_t confirmations, double gamma) {
  return [=](const chain::Settings& settings, const Recovered& /*recovered*/) {
    return pow::make_racer(settings, {.share = share, .confirmations = confirmations, .gamma = gamma});
  };
}

chain::Factory double_spender(double share, std::uint64_t confirmations, const chain::Transaction& back) {
  return [=](const chain::Settings& settings, const Recovered& /*recovered*/) {
    return pow::make_double_spender(settings, {.share = share, .confirmations = confirmations}, back);
  };
}

chain::Factory selfish_pool(double share) {
  return [=](const chain::Settings& settings, const Recovered& /*recovered*/) {
    return pow::make_selfish_pool(settings, {.share = share});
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
