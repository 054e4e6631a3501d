// What must follow when all is healed, and the books that are checked at the end.
#include <algorithm>

#include <fmt/format.h>

#include "sim/world/world.h"

namespace quorate::sim {

namespace {

constexpr Duration progress_interval = 10ms;  // between looks at how far recovery is
constexpr Duration quiet_bound = 10s;         // for all members to reach the same index once clients rest
constexpr Duration workload_bound = 60s;      // for the clients to issue what is left after healing

}  // namespace

void World::begin_recovery() {
  enter(Phase::recovery, "recovery");
  healed_at_ = recovered_at_ = committed_at_ = stage_.now;
  committed_before_ = stage_.checks.last_committed();
  for (auto& run : keyspaces_) run.clients->hurry();
  for (auto& node : nodes_) {  // what is to work from now on is looked at first
    if (node->drive().read_all() || !node->up()) continue;
    node->drive().stop_unreadable();
    look_after(*node);
  }
  for (const auto& node : nodes_) {
    if (node->up() && node->leader() == node->id()) leader_ = node->slot();
  }
  for (std::uint32_t i = 0; i < plan_.size(); ++i) end_fault(i);
  ambushes_.over();
  stage_.network.heal();
  for (auto& node : nodes_) {
    if (!options_.crash) node->drive().faults().disarm();
    node->drive().set_sync_time(stage_.tuning.sync_time);
    if (node->up()) {
      node->machine().resume();
      if (node->halted() && node->up()) look_after(*node);
    }
    if (!node->up() && !gone(*node))
      stage_.queue.push(stage_.now + 1ms, {EventKind::restart, node->slot(), 0, 0, {}});
  }
  stage_.queue.push(stage_.now + progress_interval, {EventKind::phase, 0, 0, 1, {}});
}

// From when on everything must go well: each member has served once, or nothing was ever planned.
void World::judge_calm() {
  const bool healed = phase_ == Phase::recovery && recovered_at_ != healed_at_;
  const bool trial = phase_ == Phase::trial && trial_.stage == Trial::Stage::calm;
  stage_.calm =
      (healed || trial || plan_.empty()) && !any_gone() && !options_.damaged_majority && !options_.crash;
  if (!stage_.calm || (phase_ == Phase::trial && !trial)) stage_.disturbed = stage_.now;
}

void World::check_progress() {
  judge_calm();
  if (phase_ == Phase::recovery && options_.damaged_majority && !whole_quorum()) {
    judge_waiting();
  } else if (phase_ == Phase::recovery) {
    waiting_.reset();
    allow_for_time_outs();
    const Duration since = stage_.now - healed_at_;
    const bool committed = stage_.checks.last_committed() != committed_before_;
    if (committed && committed_at_ == healed_at_) committed_at_ = stage_.now;
    if (!committed && since > options_.commit_bound + byzantine_slack_)
      return stands_still(
          "liveness", fmt::format("{} ms after healing nothing was committed", since.count() / 1'000'000));
    KeyspaceRun* unserved = nullptr;
    for (auto& run : keyspaces_) {
      if (!run.served()) unserved = &run;
    }
    const bool served = unserved == nullptr;
    if (served && recovered_at_ == healed_at_) {
      recovered_at_ = stage_.now;
      judge_leadership();
    }
    if (served && clients_->spent()) {
      after_recovery();
    } else if (!served && recovered_at_ == healed_at_ && since > recovery_bound() + byzantine_slack_) {
      return stands_still(
          "liveness", fmt::format("{}{} ms after healing: {}", called(*unserved), since.count() / 1'000'000,
                                  unserved->clients->unmet(unserved->members())));
    } else if (since > workload_bound) {
      stage_.checks.fail("liveness", "the clients do not come to an end");
    }
  } else if (phase_ == Phase::trial) {
    continue_trial();
  } else if (phase_ == Phase::quiet) {
    if (comes_to_rest()) return;
  }
  stage_.queue.push(stage_.now + progress_interval, {EventKind::phase, 0, 0, 1, {}});
}

// True if the run is over, one way or the other.
bool World::comes_to_rest() {
  const bool late = stage_.now - quiet_since_ > quiet_bound;
  for (auto& run : keyspaces_) {
    const std::string unrest = run.unrest();
    if (unrest.empty()) continue;
    if (late) stands_still("convergence", called(run) + unrest);
    return late;
  }
  if (const std::string overgrown = overgrown_log(); !overgrown.empty()) {
    if (late) stage_.checks.fail("bounded log", overgrown);
    return late;
  }
  enter(Phase::over, "over");
  return true;
}

// In some runs a trial. (That of a partition is drawn apart, so that the other numbers of a seed stay what
// they were.)
void World::after_recovery() {
  if (options_.damaged_majority) return rest();
  constexpr double trials = 0.3;
  constexpr double partitions = 0.2;  // of the others
  if (options_.lasting) return begin_trial(Trial::Kind::parted);
  if (options_.behind && leaders()) return begin_trial(Trial::Kind::behind);
  if (rng_.chance(trials)) return begin_trial(draw_trial());
  if (Rng(seed_ ^ 0x4c41'5354).chance(partitions)) return begin_trial(Trial::Kind::parted);
  rest();
}

// Whose log was damaged is brought all of it, an entry at a time in some runs. And where one entry travels in
// a round trip, a model's own clients write nearly as fast as a member can catch up.
Duration World::recovery_bound() const {
  const auto& settings = stage_.tuning.settings;
  const bool narrow = companion_ && settings.max_inflight <= 2 && settings.max_batch_bytes <= 1024;
  return options_.recovery_bound * (stage_.rejoined == 0 ? 1 : 2) * (narrow ? 3 : 1);
}

void World::rest() {
  for (auto& run : keyspaces_) run.rest();
  quiet_since_ = stage_.now;
  enter(Phase::quiet, "quiet");
}

}  // namespace quorate::sim
