#include "sim/faults/network_faults.h"

#include <algorithm>

namespace quorate::sim {

void NetworkFaults::begin(std::uint32_t number, Rng& rng) {
  if (set_conditions(number, true)) return plan_->took_effect(number);
  const Fault& fault = (*plan_)[number];
  Links links = draw_links(fault.kind, rng);
  if (links.empty()) return;
  if (fault.kind == FaultKind::cut || (fault.kind == FaultKind::partial &&
                                       plan_->varies(number, 0.4))) {  // one link, in one direction or both
    const auto [a, b] = links[rng.below(links.size())];
    links = {{a, b}};
    if (rng.chance(0.5)) links.emplace_back(b, a);
  }
  plan_->took_effect(number);
  if (fault.kind == FaultKind::clog) {
    for (const auto& [a, b] : links) kernel_->network.clog(a, b, fault.until);
    return;
  }
  std::ranges::sort(links);
  cuts_[number].links = std::move(links);
  set_cut(number, true);
  const bool comes_and_goes = fault.kind == FaultKind::isolation && rng.chance(0.5);
  if (fault.kind == FaultKind::flapping || comes_and_goes) flap(number);
}

void NetworkFaults::end(std::uint32_t number) {
  set_conditions(number, false);
  kernel_->network.pull_down(number);
  cuts_.erase(number);
}

bool NetworkFaults::set_conditions(std::uint32_t number, bool on) {
  const Fault& fault = (*plan_)[number];
  auto& network = kernel_->network.conditions();
  const double i = fault.intensity;
  switch (fault.kind) {
    case FaultKind::loss:
      if (plan_->varies(number, 0.25)) {
        on ? ++kernel_->losing_answers : --kernel_->losing_answers;
      } else {
        network.loss = on ? 0.02 + 0.5 * i * i : 0;
      }
      return true;
    case FaultKind::duplication: network.duplication = on ? 0.05 + 0.9 * i : 0; return true;
    case FaultKind::reordering: network.reordering = on ? 0.1 + 0.9 * i : 0; return true;
    case FaultKind::undetected_corruption:
    case FaultKind::corruption: network.corruption = on ? 0.01 + 0.3 * i * i : 0; return true;
    case FaultKind::straggler:
    case FaultKind::delay:
      if (fault.kind == FaultKind::straggler || plan_->varies(number, 0.3)) {
        network.stragglers = on ? 0.02 + 0.3 * i * i : 0;
      } else {
        network.slow = on ? 0.05 + 0.9 * i : 0;
        network.slowness = Duration(20ms) + Duration(static_cast<std::int64_t>(i * 6e8));
      }
      return true;
    default: return false;
  }
}

NetworkFaults::Links NetworkFaults::draw_links(FaultKind kind, Rng& rng) const {
  const auto count = static_cast<std::uint32_t>(kernel_->machines.size());
  if (count < 2) return {};
  const std::uint64_t side = rng.next();
  const auto on_side = [&](std::uint32_t slot) { return (side >> slot % 64 & 1U) != 0; };
  auto lone = static_cast<std::uint32_t>(rng.below(count));
  if (kind == FaultKind::isolation && !draw_follower(rng, lone)) return {};
  const std::uint64_t direction = rng.below(3);  // of an isolation
  const bool mute = rng.chance(0.5);
  const bool alone = rng.chance(0.5);
  const bool bridge = rng.chance(0.5);  // partial: all pairs are cut but those of one node, else some pairs
  const auto takes = [&](std::uint32_t a, std::uint32_t b) {
    switch (kind) {
      case FaultKind::clog: return rng.chance(0.3);
      case FaultKind::one_way: return alone ? (mute ? a : b) == lone : on_side(a) && !on_side(b);
      case FaultKind::isolation: return (a == lone && direction != 0) || (b == lone && direction != 1);
      case FaultKind::partial: return a < b && (bridge ? a != lone && b != lone : rng.chance(0.4));
      case FaultKind::cut: return a == lone;
      default: return alone ? a == lone || b == lone : on_side(a) != on_side(b);
    }
  };
  Links links;
  for (std::uint32_t a = 0; a < count; ++a) {
    for (std::uint32_t b = 0; b < count; ++b) {
      if (a == b || !takes(a, b)) continue;
      links.emplace_back(a, b);
      if (kind == FaultKind::partial) links.emplace_back(b, a);
    }
  }
  return links;
}

// A node that follows some other; false if there is none, or if without it and one that is cut off already
// the others might be no quorum.
bool NetworkFaults::draw_follower(Rng& rng, std::uint32_t& slot) const {
  const auto isolates = [this](const auto& cut) { return (*plan_)[cut.first].kind == FaultKind::isolation; };
  if (std::ranges::any_of(cuts_, isolates) || kernel_->machines.size() < 3) return false;
  std::uint32_t seen = 0;
  for (const auto& machine : kernel_->machines) {
    if (targets_->follows(*machine) && rng.below(++seen) == 0) slot = machine->slot();
  }
  return seen != 0;
}

void NetworkFaults::set_cut(std::uint32_t number, bool on) {
  Cut& cut = cuts_.at(number);
  cut.now = on;
  if (!on) return kernel_->network.pull_down(number);
  kernel_->network.build(number, [&links = cut.links](std::uint32_t from, std::uint32_t to) {
    return std::ranges::binary_search(links, std::pair(from, to));
  });
}

// The link changes about as fast as an election goes, or much faster.
void NetworkFaults::flap(std::uint32_t number) {
  const auto cut = cuts_.find(number);
  if (cut == cuts_.end()) return;
  set_cut(number, !cut->second.now);
  const Duration longest = (*plan_)[number].intensity < 0.5 ? Duration(20ms) : Duration(400ms);
  plan_->go_on(rng_->between(Duration(1ms), longest), number);
}

}  // namespace quorate::sim
