#include "sim/world/tuning.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::sim {

namespace {

// Edition 4. The judges' bounds are in configured time-outs, so the adapted ones stay near those, and leaders
// move only where a fault says so. Trials of larger distances are in sim/far.
void draw_distance(RunState& run) {
  Rng rng(run.seed ^ 0x4641'5221);
  if (run.options.edition < 4 || run.options.crash || run.options.byzantine() || !rng.chance(0.3)) return;
  Tuning& tuning = run.stage.tuning;
  replica::Far& far = tuning.replica.far;
  far.sounds = true;
  far.adapts = rng.chance(0.8);
  far.interval = rng.between(Duration(20ms), Duration(100ms));
  far.remembers = rng.between(Duration(0), Duration(300ms));
  far.longest_patience = tuning.settings.election_timeout * 3 / 2;
  far.settle = 1h;
  tuning.near_reads = rng.chance(0.5);
  if (tuning.lease_reads > 0 && !run.options.lease_reads && rng.chance(0.5))
    tuning.lease_reads = 0.02;  // so that leaders waive their leases, and take them up again
}

}  // namespace

void draw_tuning(RunState& run) {
  Rng rng = run.stage.rng.fork();
  Tuning& tuning = run.stage.tuning;
  auto& settings = tuning.settings;
  settings.round_trip = 4ms;
  // One entry a message, a few, or all there are.
  settings.max_batch_bytes = rng.chance(0.5) ? rng.between(64, rng.chance(0.6) ? 160 : 1024) : 1U << 20U;
  settings.max_inflight = rng.chance(0.5) ? rng.between(1, 4) : 64;
  settings.keep_entries = rng.chance(0.7) ? rng.between(0, 20) : 4096;
  auto& replica = tuning.replica;
  replica.request_timeout = 1s;
  replica.periodic_interval = rng.between(Duration(15ms), Duration(100ms));
  replica.retry_interval = 30ms;
  replica.answer_timeout = 200ms;
  replica.strict_reconfiguration = Rng(run.seed ^ 0x5354'5249).chance(0.5);  // of its own, as below
  replica.max_batch_bytes = rng.chance(0.5) ? rng.between(1, 400) : 256U << 10U;
  replica.flush_after_entries = rng.chance(0.8) ? rng.between(3, 80) : 100'000;
  replica.snapshot_chunk_bytes = rng.chance(0.7) ? rng.between(1, 300) : 256U << 10U;
  replica.snapshot_timeout = 800ms;
  // A log that is cut at once, so that whoever missed a few entries is sent a state, and not in so many
  // pieces that it never catches up.
  if (rng.chance(0.15)) {
    settings.keep_entries = rng.between(0, 2);
    replica.flush_after_entries = rng.between(1, 4);
    replica.snapshot_chunk_bytes = 256U << 10U;
  }
  if (rng.chance(0.2)) replica.max_pending = rng.between(1, 4);
  // Commands that are left half done, or entries that wait, again and again. (Of its own, so that the other
  // numbers of a seed stay what they were.)
  if (Rng steps(run.seed ^ 0x5354'4550); steps.chance(0.5)) {
    replica.apply_units = steps.chance(0.5) ? steps.between(1, 12) : steps.between(12, 32);
    replica.apply_pause = steps.between(Duration(0), Duration(1ms));
  }
  // Bounds of production size are never reached: small ones, in some runs. (Drawn apart, too, and for no seed
  // of tests/regressions.)
  if (Rng small(run.seed ^ 0x424e'4433'3434); small.chance(0.3) && !run.options.usual_bounds) {
    auto confined = run.options.witness().confined(small);  // which knows nothing of the user's options
    if (confined && run.options.protocol_options.empty()) run.options.protocol.make = std::move(confined);
    settings.keep_bytes = small.between(0, 4'000);
    replica.max_pending_bytes = small.between(2'000, 20'000);
    replica.flush_after_bytes = small.between(500, 10'000);
    replica.recent_bytes = small.between(4, 2'000);
    for (Descriptor& later : run.options.changes) {
      if (later.name == run.options.protocol.name) continue;  // nodes make that one from `protocol`
      if (auto make = later.witness->confined(small)) later.make = std::move(make);
    }
  }
  tuning.segment_bytes = rng.between(4, 64) << 10U;
  tuning.sync_time = rng.chance(0.8) ? rng.between(Duration(20us), Duration(1ms))
                                     : rng.between(Duration(1ms), Duration(10ms));
  // A slow flush for each single entry: who missed some hundred would not be level in time.
  if (tuning.sync_time > 1ms && settings.max_batch_bytes <= 1024)
    settings.max_inflight = std::max(settings.max_inflight, std::size_t{16});
  tuning.flush_time = rng.between(Duration(100us), Duration(20ms));
  tuning.pump_delay = rng.chance(0.5) ? Duration(0) : rng.between(Duration(0), Duration(2ms));
  if (rng.chance(0.4))
    settings.max_clock_drift_ppm = static_cast<std::uint32_t>(rng.between(10'000, 300'000));
  // Of any two clocks, one runs (1 + x) / (1 - x) times as fast as the other at most.
  const auto bound = static_cast<std::int64_t>(settings.max_clock_drift_ppm);
  tuning.drift_ppm = bound * 1'000'000 / (2'000'000 + bound) - 1;
  tuning.lease_reads = rng.chance(0.4) ? 0 : rng.chance(0.5) ? 1 : rng.unit();
  if (run.options.lease_reads) tuning.lease_reads = 1;
  tuning.transactions = Rng(run.seed ^ 0x54'584e'3337).chance(0.5);  // drawn apart, as the bounds above
  tuning.index_reads = run.seed % 15 == 7;
  tuning.tries_leaders = run.options.changes.empty() ||
                         (!run.options.spares_leaders && Rng(run.seed ^ 0x4c44'055f'e82f).chance(0.7));
  if (run.options.crash) {  // so that a short script cuts, recycles and installs
    settings.keep_entries = rng.between(0, 10);
    replica.flush_after_entries = rng.between(3, 20);
    tuning.segment_bytes = 4U << 10U;
  }
  auto& network = run.stage.network.conditions();
  network.latency = rng.between(Duration(50us), Duration(1ms));
  network.jitter = rng.between(Duration(50us), Duration(2ms));
  run.stage.network.adopt_as_usual();
  run.length = rng.between(Duration(3s), Duration(7s));
  draw_distance(run);
}

void draw_faults(RunState& run, const ByzantineLimits& limits) {
  Rng rng = run.stage.rng.fork();
  FaultSet faults = run.options.faults;
  // Leases rest on clocks that do not jump, the leader's and those that clients of the etcd model keep.
  if (run.options.lease_reads || run.options.model != "register") faults.remove(FaultKind::clock_jump);
  const FaultSet together = run.options.pairs ? pair_of(run.seed, faults) : run.options.together;
  std::vector<Fault> plan = together.empty() ? plan_faults(rng, faults, run.length)
                                             : plan_together(rng, faults, together, run.length);
  if (Rng damage(run.seed ^ 0x4d41'4a4f); run.options.damaged_majority)
    add_damage(damage, faults, run.length, plan);
  if (!run.options.changes.empty()) {
    for (std::uint64_t left = rng.between(1, 4) + (run.options.byzantine() ? 2 : 0); left != 0; --left) {
      const Moment at = rng.between(Moment(0), run.length);
      plan.push_back({FaultKind::transfer, at, at, rng.unit(), rng.next(), false});
    }
    if (run.options.byzantine() && together.empty()) limits.aim_at_changes(faults, plan);
    std::ranges::stable_sort(plan, {}, &Fault::from);
  }
  run.stage.calm = plan.empty() && !run.options.crash;
  if (std::ranges::find(plan, FaultKind::clock_jump, &Fault::kind) != plan.end())
    run.stage.tuning.lease_reads = 0;
  if (std::ranges::find(plan, FaultKind::snapshot_cut, &Fault::kind) != plan.end()) {  // there must be some
    run.stage.tuning.settings.keep_entries = rng.between(0, 10);
    run.stage.tuning.replica.flush_after_entries = rng.between(3, 20);
  }
  run.plan.lay(std::move(plan), run.options.keep);
}

}  // namespace quorate::sim
