#include "sim/judges/skeptic.h"

#include <utility>

#include <fmt/format.h>

#include "sim/faults/ambush.h"
#include "sim/kernel/draw.h"
#include "sim/world/node.h"

namespace quorate::sim {

namespace {
constexpr unsigned most_times = 12;  // after each election
constexpr unsigned fresh_times = 4;
}  // namespace

bool has_leaders(const Stage& stage, Node& node) {
  return stage.tuning.tries_leaders && node.up() && !node.replica().byzantine() &&
         stage.checks.judge_of(node.id()).witness().nature().epochs;
}

void Skeptic::elected(Node& node) {
  if (!has_leaders(*stage_, node)) return;
  left_ = most_times;
  fresh_ = fresh_times;
  if (!waiting_) again(Duration(0));
}

void Skeptic::look() {
  const Checks& checks = stage_->checks;
  const bool ended = std::exchange(generation_, checks.generation()) != checks.generation();
  if (ended) end_ = checks.last_committed();
  const bool went_on = end_ && checks.last_committed() != *end_;
  if (went_on) end_.reset();
  if (!ended && !went_on) return;
  for (std::uint32_t slot = 0; slot < powers_->node_count(); ++slot) {
    Node& node = powers_->node(slot);
    if (leads(node) && outlived(node)) ended ? stage_->ambushes->outlived(node, rng_) : ask(node);
  }
}

void Skeptic::due() {
  waiting_ = false;
  bool found = false;
  for (std::uint32_t slot = 0; slot < powers_->node_count(); ++slot) {
    Node& node = powers_->node(slot);
    if (!leads(node)) continue;
    if (doubtful(node)) {
      found = true;
      ask(node);
    } else if (fresh_ != 0) {
      ask(node);
    }
  }
  if (fresh_ != 0) --fresh_;
  if ((found || fresh_ != 0) && left_ != 0) again(log_uniform(rng_, 200us, fresh_ != 0 ? 20ms : 60ms));
}

void Skeptic::woke(Node& node) {
  if (leads(node) && doubtful(node)) ask(node);
}

bool Skeptic::leads(Node& node) {
  return node.up() && !node.halted() && !node.paused() && node.leader() == node.id() &&
         !node.replica().byzantine();
}

bool Skeptic::outlived(Node& node) const {
  return stage_->tuning.tries_leaders && node.replica().generation().number < stage_->checks.generation();
}

bool Skeptic::doubtful(Node& node) const {
  return outlived(node) || node.epoch() < stage_->checks.latest_epoch();
}

void Skeptic::ask(Node& node) {
  const auto judge = [checks = &stage_->checks, id = node.id(),
                      least = stage_->checks.last_committed()](const replica::Outcome<Index>& served) {
    if (served && *served < least)
      checks->fail("fresh reads",
                   fmt::format("node {} serves a read at index {}, but {} was committed when it came",
                               id.value, served->value, least.value));
  };
  for (const auto mode : {replicated_log::ReadMode::lease, replicated_log::ReadMode::quorum}) {
    // Where no client rests on a lease, clocks may do what leases do not bear.
    if (mode == replicated_log::ReadMode::lease && stage_->tuning.lease_reads == 0) continue;
    node.keyspace().read(mode, judge);
  }
  node.gather();
  node.settle();
}

void Skeptic::again(Duration after) {
  --left_;
  waiting_ = true;
  stage_->queue.push(stage_->now + after, {EventKind::skeptic, 0, 0, 0, {}});
}

}  // namespace quorate::sim
