#include "sim/world/recovery.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/world/neighbours.h"

namespace quorate::sim {

namespace {

constexpr Duration progress_interval = 10ms;  // between looks at how far recovery is
constexpr Duration quiet_bound = 10s;         // for all members to reach the same index once clients rest
constexpr Duration workload_bound = 60s;      // for the clients to issue what is left after healing

}  // namespace

void Recovery::begin() {
  run_->enter(Phase::recovery, "recovery");
  count_from_now();
  for (auto& keyspace : run_->keyspaces) keyspace.clients->hurry();
}

void Recovery::count_from_now() {
  healed_at_ = recovered_at_ = committed_at_ = stage_.now;
  committed_before_ = stage_.checks.last_committed();
}

void Recovery::look_later() {
  stage_.queue.push(stage_.now + progress_interval, {EventKind::phase, 0, 0, 1, {}});
}

void Recovery::look() {
  judge_calm();
  if (run_->phase == Phase::recovery) {
    if (!majority_.holds_up()) {
      if (!judge_progress()) return;
    } else if (recovered_at_ == healed_at_) {
      count_from_now();  // progress is due from when it is possible again
    }
  } else if (run_->phase == Phase::trial) {
    trial_.go_on();
  } else if (run_->phase == Phase::quiet && comes_to_rest()) {
    return;
  }
  look_later();
}

// From when on everything must go well: each member has served once, or nothing was ever planned.
void Recovery::judge_calm() {
  const bool healed = run_->phase == Phase::recovery && recovered_at_ != healed_at_;
  const bool trial = run_->phase == Phase::trial && trial_.waits_for_calm();
  stage_.calm = (healed || trial || run_->plan.size() == 0) && !run_->any_gone() &&
                !run_->options.damaged_majority && !run_->options.crash;
  if (!stage_.calm || (run_->phase == Phase::trial && !trial)) stage_.disturbed = stage_.now;
}

// False if it stands still.
bool Recovery::judge_progress() {
  limits_->allow_for_time_outs();
  const Duration since = stage_.now - healed_at_;
  const bool committed = stage_.checks.last_committed() != committed_before_;
  if (committed && committed_at_ == healed_at_) committed_at_ = stage_.now;
  if (!committed && since > run_->options.commit_bound + limits_->slack()) {
    stands_still("liveness", fmt::format("{} ms after healing nothing was committed", since / 1ms));
    return false;
  }
  KeyspaceRun* unserved = nullptr;
  for (auto& keyspace : run_->keyspaces) {
    if (!keyspace.served()) unserved = &keyspace;
  }
  const bool served = unserved == nullptr;
  if (served && recovered_at_ == healed_at_) {
    recovered_at_ = stage_.now;
    judge_leadership();
  }
  if (served && run_->main.clients->spent()) {
    trial_.begin();
  } else if (!served && recovered_at_ == healed_at_ && is_late(*unserved)) {
    stands_still("liveness", fmt::format("{}{} ms after healing: {}", run_->called(*unserved), since / 1ms,
                                         unserved->clients->unmet(unserved->members())));
    return false;
  } else if (since > workload_bound) {
    stage_.checks.fail("liveness", "the clients do not come to an end");
  }
  return true;
}

// A node that rejoins disturbs no leader: pre-vote and leader stickiness (Raft thesis §9.6, §6.2).
void Recovery::judge_leadership() {
  FaultSet isolation;
  isolation.add(FaultKind::isolation);
  if (run_->options.leaders() && run_->options.faults == isolation && stage_.checks.epochs() > 1)
    stage_.checks.fail("steady leadership",
                       fmt::format("{} leaders, though only followers were cut off", stage_.checks.epochs()));
}

// Whose log was damaged is brought all of it, an entry at a time in some runs. And where one entry travels in
// a round trip, a model's own clients write nearly as fast as a member can catch up. That member has more
// time for as long as it does catch up.
bool Recovery::is_late(KeyspaceRun& unserved) {
  constexpr Duration stuck = 500ms;
  Index least(UINT64_MAX);
  for (Node* node : unserved.members()) {
    if (!unserved.clients->met(*node))
      least = std::min(least, node->up() ? node->replica().applied() : Index());
  }
  if (std::exchange(caught_up_, least) != least) caught_up_at_ = stage_.now;
  const auto& settings = stage_.tuning.settings;
  const bool narrow = run_->main.companion && settings.max_inflight <= 2 && settings.max_batch_bytes <= 1024;
  const bool catches_up = narrow && stage_.now - caught_up_at_ < stuck;
  const Duration bound = run_->options.recovery_bound * (stage_.rejoined == 0 ? 1 : 2) * (catches_up ? 3 : 1);
  return stage_.now - healed_at_ > bound + limits_->slack();
}

// True if the run is over, one way or the other.
bool Recovery::comes_to_rest() {
  const bool late = stage_.now - run_->entered > quiet_bound;
  for (auto& keyspace : run_->keyspaces) {
    const std::string unrest = keyspace.unrest();
    if (unrest.empty()) continue;
    if (late) stands_still("convergence", run_->called(keyspace) + unrest);
    return late;
  }
  if (const std::string overgrown = overgrown_log(*run_); !overgrown.empty()) {
    if (late) stage_.checks.fail("bounded log", overgrown);
    return late;
  }
  run_->enter(Phase::over, "over");
  return true;
}

void Recovery::stands_still(const char* property, std::string what) {
  if (!majority_.explains_standstill()) stage_.checks.fail(property, std::move(what));
}

void Recovery::report(Result& result) const {
  result.recovery = recovered_at_ - healed_at_;
  result.first_commit = committed_at_ - healed_at_;
  result.waits = majority_.waits();
}

}  // namespace quorate::sim
