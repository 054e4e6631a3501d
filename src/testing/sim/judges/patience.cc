#include "sim/judges/patience.h"

#include <bit>
#include <utility>

#include "sim/world/node.h"

namespace quorate::sim {

namespace {
constexpr Duration late_frame = 30ms;  // fifteen times the largest usual jitter
constexpr int lead_timeouts = 2;       // of elections, for what harm has set off to die down
}  // namespace

void Patience::look() {
  const Moment now = stage_->now;
  // Until a change is in force the former members are needed, though a node tells of the new ones only.
  const Index in_force =
      stage_->checks.membership_index() + stage_->checks.last_judge().witness().nature().window;
  for (const auto& node : *nodes_) {
    Seen& seen = seen_[node->slot()];
    const bool runs = node->up() && !node->halted() && !node->paused();
    if (!runs || node->machine().stalled() || node->replica().rejoining()) raise(seen.harmed, now);
    if (!runs) continue;
    if (!node->leader().none()) seen_.at(node->leader().value - 1).followed = now;
    const replica::Replica& replica = node->replica();
    if (seen.members != replica.membership_index() || seen.generation != replica.generation().number) {
      seen.members = replica.membership_index();
      seen.generation = replica.generation().number;
      seen.changed = now;
    }
    if (replica.applied() < std::max(seen.members, in_force)) seen.changed = now;
    if (replica.applied() >= seen.next_index) {
      seen.next_index = stage_->checks.last_committed();
      seen.level = replica.applied() >= seen.next_index ? now : seen.next_level;
      seen.next_level = now;
    }
  }
}

void Patience::sent(std::uint32_t from, std::uint32_t to, const Network::Fate& fate) {
  if (fate.count == 0 || fate.corrupt) return harmed(from, to, stage_->now);
  if (fate.arrivals[0] - stage_->now > late_frame) harmed(from, to, fate.arrivals[0]);
}

Duration Patience::lead_time() const { return lead_timeouts * stage_->tuning.settings.election_timeout; }

Patience::Request Patience::asked(const Node& node) const {
  Request request{node.slot(), stage_->now};
  for (const auto& each : *nodes_) {
    if (seen_[each->slot()].level >= request.at - lead_time()) request.level |= check::set_of(each->id());
  }
  return request;
}

std::optional<Patience::Circle> Patience::circle(const Request& request) const {
  const FaultSet faults = stage_->options.faults;
  if (faults.has(FaultKind::wild_clock) || faults.has(FaultKind::undetected_corruption)) return std::nullopt;
  const Moment since = request.at - lead_time();
  Circle circle;
  const auto joins = [&](Node& node) {
    const Seen& seen = seen_[node.slot()];
    const bool fit = node.up() && !node.replica().byzantine() && seen.harmed < since &&
                     seen.changed < since && (request.level & check::set_of(node.id())) != 0 &&
                     linked(node.slot(), circle.nodes, since);
    if (fit) circle.nodes |= check::set_of(node.id());
    return fit;
  };
  const auto needed = [&](const Node& node) {
    return node.slot() == request.slot || seen_[node.slot()].followed >= since;
  };
  for (const auto& node : *nodes_) {
    if (needed(*node) && !joins(*node)) return std::nullopt;
  }
  // The first that fit are taken. Another choice might give a quorum where this one gives none: that excuses
  // too much, never too little.
  const Membership members = (*nodes_)[request.slot]->replica().status().membership;
  for (const Member& member : members.members) {
    Node& node = *nodes_->at(member.id.value - 1);
    if (needed(node) || joins(node)) continue;
    if (seen_[node.slot()].harmed >= request.at || !linked(node.slot(), circle.nodes, request.at))
      circle.under_faults = true;
  }
  for (const auto& node : *nodes_) {
    if (needed(*node) && !is_quorum(*node, circle.nodes)) return std::nullopt;
  }
  return circle;
}

bool Patience::linked(std::uint32_t slot, check::NodeSet others, Moment since) const {
  return std::ranges::none_of(*nodes_, [&](const auto& other) {
    return (others & check::set_of(other->id())) != 0 &&
           std::max(links_[slot][other->slot()], links_[other->slot()][slot]) >= since;
  });
}

// Of the members that a node knows, and it is one of them. Enough to elect: the leader may change.
bool Patience::is_quorum(Node& by, check::NodeSet nodes) const {
  const Membership members = by.replica().status().membership;
  if (members.find(by.id()) == nullptr) return false;
  const check::QuorumRule rule = stage_->checks.judge_of(by.id()).rule();
  if (!rule.flexible()) return check::is_quorum(members, nodes);
  return std::cmp_greater_equal(std::popcount(check::voters(members) & nodes),
                                rule.to_elect(members.voters().size()));
}

}  // namespace quorate::sim
