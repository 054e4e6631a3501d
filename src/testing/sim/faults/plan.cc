#include "sim/faults/plan.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

namespace {

// What is over when the node has started again.
bool is_death(FaultKind kind) {
  switch (kind) {
    case FaultKind::crash:
    case FaultKind::kill:
    case FaultKind::power_loss:
    case FaultKind::torn_write:
    case FaultKind::reordered_writes:
    case FaultKind::power_cut:
    case FaultKind::full_disk:
    case FaultKind::io_error:
    case FaultKind::failed_sync:
    case FaultKind::failed_directory_sync:
    case FaultKind::crash_after_send:
    case FaultKind::snapshot_cut: return true;
    default: return false;
  }
}

}  // namespace

void Plan::lay(std::vector<Fault> faults, const std::optional<std::vector<std::uint32_t>>& keep) {
  faults_ = std::move(faults);
  courses_.resize(faults_.size());
  for (std::uint32_t i = 0; i < size(); ++i) {
    if (keep && std::ranges::find(*keep, i) == keep->end()) continue;
    kernel_->queue.push(faults_[i].from, {EventKind::fault, 0, 0, i, {}});
    kernel_->queue.push(faults_[i].until, {EventKind::heal, 0, 0, i, {}});
  }
}

// Each time it begins it draws anew.
Rng Plan::draws_of(std::uint32_t number) const {
  return Rng(faults_[number].seed + std::uint64_t{courses_[number].tries} * 0x9e3779b97f4a7c15U);
}

bool Plan::varies(std::uint32_t number, double chance) const {
  return second_forms_ && Rng(faults_[number].seed ^ 0x5641'5259).chance(chance);
}

void Plan::go_on(Duration after, std::uint32_t number, std::uint32_t slot) {
  kernel_->queue.push(kernel_->now + after, {EventKind::again, slot, 0, number, {}});
}

// A disk may go wrong only after its fault's time: then it counts for that moment.
void Plan::took_effect(std::uint32_t number) {
  coverage_.began(number, faults_[number].kind);
  if (!courses_[number].begun) coverage_.ended(number);
}

void Plan::took_down(std::uint32_t number, Machine& machine) {
  if (over_ || !machine.up() || machine.halted()) return;
  courses_[number].machine = &machine;
  took_effect(number);
}

void Plan::started(const Machine& machine) {
  const bool all_up =
      std::ranges::all_of(kernel_->machines, [](const auto& each) { return each->up() || each->gone(); });
  for (std::uint32_t i = 0; i < size(); ++i) {
    const bool its = courses_[i].machine == &machine && is_death(faults_[i].kind);
    if (its || (all_up && faults_[i].kind == FaultKind::restart_all)) coverage_.ended(i);
  }
}

// A process that dies stands still no more.
void Plan::stops(const Machine& machine) {
  for (std::uint32_t i = 0; i < size(); ++i) {
    if (courses_[i].machine == &machine && faults_[i].kind == FaultKind::pause) coverage_.ended(i);
  }
}

}  // namespace quorate::sim
