#include "sim/faults/network_faults.h"

#include <algorithm>

namespace quorate::sim {

Split Split::draw(Rng rng, std::uint32_t machines) {
  Split split{.side = rng.next()};
  split.lone = static_cast<std::uint32_t>(rng.below(machines));
  split.draw_manner(rng);
  return split;
}

void Split::draw_manner(Rng& rng) {
  direction = rng.below(3);
  mute = rng.chance(0.5);
  alone = rng.chance(0.5);
  bridge = rng.chance(0.5);
}

bool Split::cuts(FaultKind kind, std::uint32_t from, std::uint32_t to) const {
  const auto on_side = [this](std::uint32_t slot) { return (side >> slot % 64 & 1U) != 0; };
  if (from == to) return false;
  switch (kind) {
    case FaultKind::one_way: return alone ? (mute ? from : to) == lone : on_side(from) && !on_side(to);
    case FaultKind::isolation: return (from == lone && direction != 0) || (to == lone && direction != 1);
    default: return alone ? from == lone || to == lone : on_side(from) != on_side(to);
  }
}

void NetworkFaults::begin(std::uint32_t number, Rng& rng) {
  if (set_conditions(number, true)) return plan_->took_effect(number);
  const Fault& fault = (*plan_)[number];
  Network::Wall wall = draw_wall(number, rng);
  if (!wall) return;
  plan_->took_effect(number);
  if (fault.kind == FaultKind::clog) {
    const auto count = static_cast<std::uint32_t>(kernel_->machines.size());
    for (std::uint32_t link = 0; link < count * count; ++link) {
      if (wall(link / count, link % count)) kernel_->network.clog(link / count, link % count, fault.until);
    }
    return;
  }
  cuts_[number].wall = std::move(wall);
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
    case FaultKind::reordering:  // where frames come within a bound, they still do
      (network.bound == Duration::max() ? network.reordering : network.scatter) = on ? 0.1 + 0.9 * i : 0;
      return true;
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

Network::Wall NetworkFaults::draw_wall(std::uint32_t number, Rng& rng) {
  const FaultKind kind = (*plan_)[number].kind;
  const auto count = static_cast<std::uint32_t>(kernel_->machines.size());
  if (count < 2) return nullptr;
  Split split{.side = rng.next()};
  split.lone = static_cast<std::uint32_t>(rng.below(count));
  if (kind == FaultKind::isolation && !draw_follower(rng, split.lone)) return nullptr;
  split.draw_manner(rng);
  if (kind != FaultKind::clog && kind != FaultKind::partial && kind != FaultKind::cut) {
    for (std::uint32_t other = 1; other < count; ++other) {
      if (split.cuts(kind, 0, other) || split.cuts(kind, other, 0) || split.cuts(kind, split.lone, other))
        return [=](std::uint32_t from, std::uint32_t to) {
          return std::max(from, to) < count && split.cuts(kind, from, to);
        };
    }
    return nullptr;  // all are on one side
  }
  Links links = draw_links(kind, split, rng);
  if (links.empty()) return nullptr;
  if (kind == FaultKind::cut || (kind == FaultKind::partial && plan_->varies(number, 0.4))) {
    const auto [a, b] = links[rng.below(links.size())];  // one link, in one direction or both
    links = {{a, b}};
    if (rng.chance(0.5)) links.emplace_back(b, a);
  }
  std::ranges::sort(links);
  return [links = std::move(links)](std::uint32_t from, std::uint32_t to) {
    return std::ranges::binary_search(links, std::pair(from, to));
  };
}

NetworkFaults::Links NetworkFaults::draw_links(FaultKind kind, const Split& split, Rng& rng) const {
  const auto count = static_cast<std::uint32_t>(kernel_->machines.size());
  const auto takes = [&](std::uint32_t a, std::uint32_t b) {
    if (kind == FaultKind::clog) return rng.chance(0.3);
    if (kind == FaultKind::cut) return true;
    return a < b && (split.bridge ? a != split.lone && b != split.lone : rng.chance(0.4));
  };
  Links links;
  for (std::uint32_t a = 0; a < count; ++a) {
    if (kind == FaultKind::cut && a != split.lone) continue;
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
  kernel_->network.build(number, [this, &wall = cut.wall](std::uint32_t from, std::uint32_t to) {
    return wall(from, to) && !targets_->spares(from) && !targets_->spares(to);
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
