#include "sim/faults/injector.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

void Injector::dispatch(Event&& event) {
  const auto number = static_cast<std::uint32_t>(event.number);
  switch (event.kind) {
    case EventKind::fault: return begin(number);
    case EventKind::heal: return end(number);
    case EventKind::insist: return insist(number);
    case EventKind::again:
      return of_the_network((*plan_)[number].kind) ? network_.flap(number)
                                                   : targets_->go_on(number, event.node);
    case EventKind::restart: return supervisor_->start(*kernel_->machines[event.node]);
    default: return kernel_->dispatch(std::move(event));
  }
}

void Injector::begin(std::uint32_t number) {
  if (plan_->over()) return;
  const Fault& fault = (*plan_)[number];
  Rng rng = plan_->draws_of(number);
  if (Trace* trace = kernel_->trace)
    Trace::Line(*trace, kernel_->now, "fault").field("what", to_string(fault));
  if (kernel_->narrator) kernel_->narrator(to_string(fault));
  plan_->course(number).begun = true;
  const bool waits_long = fault.kind == FaultKind::snapshot_cut || fault.kind == FaultKind::leader_hunt;
  if (fault.insists) insist_in(waits_long ? 150ms : 25ms, number);
  if (aims_at_members(fault.kind)) return targets_->begin(number, rng);
  of_the_network(fault.kind) ? network_.begin(number, rng) : machines_.begin(number, rng);
}

void Injector::end(std::uint32_t number) {
  if (!std::exchange(plan_->course(number).begun, false)) return;
  const FaultKind kind = (*plan_)[number].kind;
  const bool ends_itself = kind == FaultKind::membership || kind == FaultKind::transfer;
  if (!ends_itself) plan_->ended(number);
  if (Trace* trace = kernel_->trace) Trace::Line(*trace, kernel_->now, "heal").field("what", to_string(kind));
  if (aims_at_members(kind)) return targets_->end(number);
  of_the_network(kind) ? network_.end(number) : machines_.end(number);
}

void Injector::insist_in(Duration wait, std::uint32_t number) {
  kernel_->queue.push(kernel_->now + wait, {EventKind::insist, Plan::nobody, 0, number, {}});
}

// What came to nothing, or was over before the other came, is begun once more.
void Injector::insist(std::uint32_t number) {
  constexpr std::uint32_t most_tries = 60;
  Plan::Course& course = plan_->course(number);
  if (plan_->over() || !course.begun || course.tries == most_tries) return;
  const FaultKind kind = (*plan_)[number].kind;
  const FaultSet met = plan_->coverage().overlaps().met[static_cast<std::size_t>(kind)];
  if (std::ranges::all_of(plan_->faults(), [&](const Fault& other) {
        return !other.insists || other.kind == kind || met.has(other.kind);
      }))
    return;
  ++course.tries;
  if (plan_->coverage().in_effect(number)) return insist_in(25ms, number);
  end(number);
  if (course.machine != nullptr) faulty_drive(*course.machine).faults().disarm(number);
  begin(number);
}

void Injector::heal() {
  plan_->close();
  supervisor_->read_all_states();
  for (std::uint32_t i = 0; i < plan_->size(); ++i) end(i);
  targets_->over();
  kernel_->network.heal();
  supervisor_->bring_all_back();
}

}  // namespace quorate::sim
