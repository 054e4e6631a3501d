#include "sim/pool/patience.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/pool/scene.h"

namespace quorate::sim::pool {
namespace {

constexpr Duration late = 30ms;   // of a frame
constexpr Duration to_calm = 2s;  // for what harm has set off
constexpr Duration to_answer = 1s;

}  // namespace

void Patience::harmed(std::uint32_t from, std::uint32_t to, Moment until) {
  Moment& known = harmed_[{from, to}];
  known = std::max(known, until);
}

void Patience::sent(std::uint32_t from, std::uint32_t to, const Network::Fate& fate) {
  const Moment now = scene_->kernel.now;
  if (scene_->kernel.losing_answers != 0) answers_lost_ = now;
  if (fate.count == 0 || fate.corrupt) return harmed(from, to, now);
  if (fate.arrivals[0] - now > late) harmed(from, to, fate.arrivals[0]);
}

void Patience::asked(const Judge::Group& group, NodeId member, std::function<bool()> answered) {
  scene_->in(to_answer, [this, &group, member, answered = std::move(answered)] {
    const Moment since = scene_->kernel.now - to_answer - to_calm;
    if (group.members.find(member) == nullptr || !spared(group, since)) return;
    ++scene_->result.owed;
    if (answered()) return;
    scene_->kernel.verdict.fail(
        "patience",
        fmt::format("{:x} of {} gives no answer, and no member has failed", member.value, group.name));
  });
}

bool Patience::spared(const Judge::Group& group, Moment since) const {
  if (group.changed >= since || answers_lost_ >= since || scene_->kernel.losing_answers != 0 ||
      scene_->judge.is_doomed(group.name))
    return false;
  std::vector<std::uint32_t> slots;
  for (const Member& member : group.members.members) {
    const auto home = group.homes.find(member.id);
    if (home == group.homes.end()) return false;
    Replica& its = home->second->replica(member.id);
    const Machine& machine = its.machine();
    if (!its.is_open() || machine.paused() || machine.stalled() || its.replica().rejoining()) return false;
    slots.push_back(machine.slot());
  }
  return std::ranges::all_of(slots, [&](std::uint32_t from) {
    return std::ranges::all_of(slots, [&](std::uint32_t to) { return spared(from, to, since); });
  });
}

bool Patience::spared(std::uint32_t from, std::uint32_t to, Moment since) const {
  if (const auto known = harmed_.find({from, to}); known != harmed_.end() && known->second >= since)
    return false;
  Plan& plan = scene_->plan;
  for (std::uint32_t number = 0; from == to && number < plan.size(); ++number) {
    const Machine* struck = plan.course(number).machine;
    if (struck != nullptr && struck->slot() == from && plan[number].until >= since) return false;
  }
  return true;
}

}  // namespace quorate::sim::pool
