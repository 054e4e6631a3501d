#include "sim/arena/harm.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace quorate::sim::arena {

namespace {

bool takes_down(FaultKind kind) { return kind == FaultKind::crash || kind == FaultKind::stop; }

// Some go within a moment of each other: who heard the last words of the first may be the second.
void follow_closely(Rng& rng, Fault& fault, const std::vector<Fault>& others, Moment end) {
  const auto first = std::ranges::find_if(others, takes_down, &Fault::kind);
  const Duration behind = rng.between(Duration(0), Duration(10ms));
  if (!rng.chance(0.3) || first == others.end()) return;
  const Duration lasts = fault.until - fault.from;
  fault.from = std::min(first->from + behind, end);
  fault.until = std::min(fault.from + lasts, end);
}

}  // namespace

// Faults are drawn as for a run of keyspaces. That is scaled to the arena's troubled time, which may be a few
// round trips.
std::vector<Fault> plan_of(Rng rng, const Setup& setup) {
  constexpr Duration window = 1s;
  const auto scaled = [&](Moment at) { return setup.troubled / 1000 * (at / 1ms); };
  const double share = rng.chance(0.5) ? 0.85 : 0.5;  // of the kinds that this run has
  std::vector<Fault> faults;
  for (const FaultKind kind : known_faults().kinds()) {
    Rng own = rng.fork();
    if (!setup.harms.has(kind) || !own.chance(share)) continue;
    const std::uint64_t layers = kind == FaultKind::stop ? own.between(1, 3) : 1;  // each has one stop
    for (std::uint64_t layer = 0; layer < layers; ++layer) {
      for (Fault fault : plan_faults(own, {kind}, window)) {
        fault.from = scaled(fault.from * 3 / 4);
        fault.until = scaled(fault.until);
        if (takes_down(kind)) follow_closely(own, fault, faults, setup.troubled);
        faults.push_back(fault);
      }
    }
  }
  std::ranges::stable_sort(faults, {}, &Fault::from);
  return faults;
}

Harm::Harm(Kernel& kernel, const Setup& setup, Rng rng)
    : kernel_(&kernel), setup_(&setup), rng_(rng.fork()), faults_(plan_of(rng, setup)) {}

void Harm::dispatch(Event&& event) {
  const EventKind kind = event.kind;
  const auto number = static_cast<std::uint32_t>(event.number);
  injector_.dispatch(std::move(event));
  if (kind != EventKind::fault && kind != EventKind::heal && kind != EventKind::again) return;
  if (of_the_network(faults_[number].kind)) trace_links();
  if (kind == EventKind::fault && plan_.coverage().in_effect(number))
    struck_.push_back(to_string(faults_[number]) + whom(number));
}

void Harm::heal() {
  injector_.heal();
  if (!faults_.empty()) trace_links();
}

void Harm::trace_links() const {
  if (kernel_->trace == nullptr) return;
  kernel_->trace->links(kernel_->now,
                        kernel_->network.cuts(static_cast<std::uint32_t>(kernel_->machines.size())));
}

std::string Harm::whom(std::uint32_t number) {
  const Plan::Course& course = plan_.course(number);
  if (course.everywhere) return ", all nodes";
  if (course.machine != nullptr) return fmt::format(", node {}", course.machine->id().value);
  if (faults_[number].kind != FaultKind::partition) return "";
  std::string text = ", nodes";
  const std::vector<bool> apart = sides(number);
  for (std::size_t i = 0; i < apart.size(); ++i) {
    if (apart[i]) text += fmt::format(" {}", i + 1);
  }
  return text + " apart";
}

std::vector<bool> Harm::sides() const {
  for (std::uint32_t number = plan_.size(); number-- > 0;) {
    if (faults_[number].kind == FaultKind::partition) return sides(number);
  }
  return {};
}

std::vector<bool> Harm::sides(std::uint32_t number) const {
  const Split split = Split::draw(plan_.draws_of(number), setup_->nodes);
  std::vector<bool> apart(setup_->nodes);
  for (std::uint32_t i = 0; i < setup_->nodes; ++i) apart[i] = split.cuts(FaultKind::partition, 0, i);
  return apart;
}

// Deaths.

Machine* Harm::any_victim(Rng& rng) {
  std::vector<Machine*> running;
  for (const auto& machine : kernel_->machines) {
    if (machine->up() && !doomed(machine->slot())) running.push_back(machine.get());
  }
  const std::size_t down = kernel_->machines.size() - running.size();
  if (running.empty() || down >= setup_->faulty - setup_->traitors) return nullptr;
  return running[rng.below(running.size())];
}

bool Harm::dooms(std::uint32_t number, Machine& machine) {
  if (faults_[number].kind == FaultKind::stop) machine.write_off();  // the play knows it when it dies
  doomed_[machine.slot()] = number;
  plan_.go_on(setup_->round_trip / 2, number, machine.slot());
  return true;
}

// Nothing has happened at the doomed.
void Harm::go_on(std::uint32_t number, std::uint32_t slot) {
  if (doomed(slot) && doomed_.at(slot) == number) fell(slot);
}

void Harm::over() {
  while (!doomed_.empty()) fell(doomed_.begin()->first);
}

void Harm::fell(std::uint32_t slot) {
  const Fault& fault = faults_[doomed_.at(slot)];
  doomed_.erase(slot);
  const Duration down = plan_.over() ? Duration(0) : std::max(fault.until - kernel_->now, Duration(0));
  supervisor_.stop(*kernel_->machines[slot], Drive::Survival::any, "it crashed", down);
}

// The play may be first.
void Harm::stopped(std::uint32_t slot) { doomed_.erase(slot); }

}  // namespace quorate::sim::arena
