#include "sim/kernel/kernel.h"

#include <utility>

#include <xxhash.h>

namespace quorate::sim {

Machine& Kernel::add(Rng rng, Clock clock, std::unique_ptr<Drive> drive) {
  const auto slot = static_cast<std::uint32_t>(machines.size());
  return *machines.emplace_back(std::make_unique<Machine>(*this, slot, rng, clock, std::move(drive)));
}

void Kernel::end_processes() {
  for (auto& machine : machines) machine->end_process();
}

Event Kernel::take() {
  Event event = queue.pop();
  note((static_cast<std::uint64_t>(now.count()) << 5U) + static_cast<std::uint64_t>(event.kind));
  note((event.number << 20U) + event.node);
  if (!event.frame.empty()) note(XXH3_64bits(event.frame.data(), event.frame.size()));
  return event;
}

void Kernel::dispatch(Event&& event) {
  if (event.node >= machines.size()) return;  // a stranger
  Machine& machine = *machines[event.node];
  if (event.kind == EventKind::deliver) {
    const std::uint32_t from = slot_of(NodeId(event.number));
    if (!network.carries(from, event.node)) {  // the link was cut while the frame was on its way
      if (Tenant* tenant = machine.tenant(event.group)) tenant->misses(from);
      return;
    }
  }
  machine.handle(std::move(event));
}

void Kernel::deliver(const Network::Fate& fate, const Event& frame) {
  for (std::uint32_t i = 0; i < fate.count; ++i) queue.push(fate.arrivals.at(i), frame);
}

}  // namespace quorate::sim
