#include "sim/judges/acceptor_judge.h"

#include <algorithm>

#include "core/codec.h"

namespace quorate::sim {

namespace {

std::string in_slot(Index slot) { return slot.none() ? "" : " in slot " + to_string(slot); }

check::Fingerprint value_of(const witness::Accepted& accepted) {
  return check::fingerprint(Entry{Epoch(), accepted.slot, accepted.kind, accepted.payload});
}

std::optional<AcceptorJudge::Finding> one_value(std::optional<std::string> broken) {
  if (!broken) return std::nullopt;
  return AcceptorJudge::Finding{"one value", std::move(*broken)};
}

}  // namespace

void AcceptorJudge::started(NodeId node, const Recovered& recovered, const Membership& initial) {
  if (acceptors_.empty() && !initial.members.empty()) acceptors_.push_back({Index(1), initial});
  nodes_[node] = {};
  std::vector<Write> found;
  if (recovered.snapshot) found.emplace_back(SnapshotTaken{*recovered.snapshot});
  for (const auto& [key, value] : recovered.records) found.emplace_back(PutRecord{key, value});
  if (!recovered.log.empty()) found.emplace_back(AppendEntries{recovered.log});
  (void)wrote(node, Ticket(), found);
  durable(node, Ticket());
}

// Writes of one ticket are durable all or none, and tickets in their order.
AcceptorJudge::Found AcceptorJudge::wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes) {
  Node& state = nodes_[node];
  for (const Write& write : writes) {
    if (const auto* append = std::get_if<AppendEntries>(&write)) {
      if (!append->entries.empty()) state.logged = std::max(state.logged, append->entries.back().index);
    } else if (const auto* cut = std::get_if<SnapshotTaken>(&write)) {
      state.logged = std::max(state.logged, cut->meta.index);
      state.cut = std::max(state.cut, cut->meta.index);
    }
  }
  witness::Pledges pledges;
  witness_->written(writes, pledges);
  Found found;
  for (auto& pledge : pledges) {
    if (!found) found = judge(node, state, pledge);
    bind(node, pledge, state.written);
    state.pending.push_back({ticket, std::move(pledge)});
  }
  return found;
}

AcceptorJudge::Found AcceptorJudge::judge(NodeId node, const Node& state, const witness::Pledge& pledge) {
  if (const auto* released = std::get_if<witness::Released>(&pledge)) {
    if (released->slot <= state.logged) return std::nullopt;
    return Finding{"bound acceptor", "node " + to_string(node) + " forgets what bound it" +
                                         in_slot(released->slot) + ", and its log ends at " +
                                         to_string(state.logged)};
  }
  if (const auto* accepted = std::get_if<witness::Accepted>(&pledge))
    return judge_acceptance(node, state, accepted->slot, accepted->ballot, value_of(*accepted),
                            accepted->learnt);
  const auto* again = std::get_if<witness::AcceptedAgain>(&pledge);
  if (again == nullptr) return std::nullopt;
  // What was cut away, or chosen long ago, may still have its ballots noted.
  const auto held = value_in(state.written, again->slot);
  const Bounds bounds = bounds_in(state.written, again->slot);
  if (!held || (bounds.accepted.empty() && !bounds.learnt)) return std::nullopt;
  return judge_acceptance(node, state, again->slot, again->ballot, *held,
                          bounds.learnt || again->slot <= state.cut);
}

// What it accepted before, it may write once more.
AcceptorJudge::Found AcceptorJudge::judge_acceptance(NodeId node, const Node& state, Index slot,
                                                     Ballot ballot, check::Fingerprint value, bool learnt) {
  const Bounds bounds = bounds_in(state.written, slot);
  const bool anew = std::ranges::find(bounds.accepted, ballot) == bounds.accepted.end();
  if (!learnt && anew && ballot < bounds.promised)
    return Finding{"kept promise", "node " + to_string(node) + " accepts ballot " + to_string(ballot) +
                                       in_slot(slot) + ", and has promised " + to_string(bounds.promised)};
  return one_value(values_.accepted(slot, ballot, value));
}

void AcceptorJudge::bind(NodeId node, const witness::Pledge& pledge, BySlot& bounds) {
  if (const auto* begun = std::get_if<witness::Begun>(&pledge)) {
    if (!begun->ballot.node.none() && begun->ballot.node != node) return;  // it promised that to another one
    Ballot& highest = bounds[begun->slot].begun;
    highest = std::max(highest, Ballot{begun->ballot.round, node});
  } else if (const auto* promised = std::get_if<witness::Promised>(&pledge)) {
    Ballot& highest = bounds[promised->slot].promised;
    highest = std::max(highest, promised->ballot);
  } else if (const auto* accepted = std::get_if<witness::Accepted>(&pledge)) {
    bounds[accepted->slot].value = value_of(*accepted);
    if (accepted->learnt) {
      bounds[accepted->slot].learnt = true;
    } else {
      accept(accepted->slot, accepted->ballot, bounds);
    }
  } else if (const auto* again = std::get_if<witness::AcceptedAgain>(&pledge)) {
    if (value_in(bounds, again->slot)) accept(again->slot, again->ballot, bounds);
  }
}

// That raises the promise.
void AcceptorJudge::accept(Index slot, Ballot ballot, BySlot& bounds) {
  Bounds& of_slot = bounds[slot];
  if (std::ranges::find(of_slot.accepted, ballot) == of_slot.accepted.end())
    of_slot.accepted.push_back(ballot);
  of_slot.promised = std::max(of_slot.promised, ballot);
}

AcceptorJudge::Bounds AcceptorJudge::bounds_in(const BySlot& bounds, Index slot) {
  Bounds found;
  for (const Index each : {Index(), slot}) {
    const auto at = bounds.find(each);
    if (at == bounds.end()) continue;
    found.promised = std::max(found.promised, at->second.promised);
    found.begun = std::max(found.begun, at->second.begun);
    if (each != slot) continue;
    found.accepted = at->second.accepted;
    found.learnt = at->second.learnt;
  }
  return found;
}

void AcceptorJudge::durable(NodeId node, Ticket upto) {
  Node& state = nodes_[node];
  while (!state.pending.empty() && state.pending.front().ticket <= upto) {
    const witness::Pledge& pledge = state.pending.front().pledge;
    bind(node, pledge, state.durable);
    if (const auto* accepted = std::get_if<witness::Accepted>(&pledge);
        accepted != nullptr && !accepted->learnt)
      values_.durable(accepted->slot, accepted->ballot, node);
    if (const auto* again = std::get_if<witness::AcceptedAgain>(&pledge);
        again != nullptr && value_in(state.durable, again->slot))
      values_.durable(again->slot, again->ballot, node);
    state.pending.pop_front();
  }
}

AcceptorJudge::Found AcceptorJudge::sends(NodeId node, const Bytes& message) const {
  witness::Pledges pledges;
  witness_->told(message, pledges);
  const BySlot& durable = nodes_.at(node).durable;
  for (const auto& pledge : pledges) {
    if (const auto* begun = std::get_if<witness::Begun>(&pledge)) {
      if (bounds_in(durable, begun->slot).begun < begun->ballot)
        return Finding{"one ballot", "node " + to_string(node) + " begins ballot " +
                                         to_string(begun->ballot) + in_slot(begun->slot) +
                                         ", and would use it again if it crashed now"};
    } else if (const auto* promised = std::get_if<witness::Promised>(&pledge)) {
      if (bounds_in(durable, promised->slot).promised < promised->ballot)
        return Finding{"durable promise", "node " + to_string(node) + " promises ballot " +
                                              to_string(promised->ballot) + in_slot(promised->slot) +
                                              ", and would know nothing of it if it crashed now"};
    } else if (const auto* accepted = std::get_if<witness::Accepted>(&pledge)) {
      if (!values_.accepted_by(accepted->slot, accepted->ballot, node) &&
          !bounds_in(durable, accepted->slot).learnt)
        return Finding{"durable promise", "node " + to_string(node) + " tells that it accepted ballot " +
                                              to_string(accepted->ballot) + in_slot(accepted->slot) +
                                              ", and would know nothing of it if it crashed now"};
    }
  }
  return std::nullopt;
}

AcceptorJudge::Found AcceptorJudge::committed(const Entry& entry) {
  if (acceptors_.empty()) return std::nullopt;
  while (acceptors_.size() > 1 && acceptors_[1].from <= entry.index) acceptors_.pop_front();
  if (entry.kind == EntryKind::membership) {
    if (auto membership = codec::decode<Membership>(entry.payload))
      acceptors_.push_back({entry.index + witness_->nature().window, std::move(*membership)});
  }
  // A no-op may stand for a change of members that was void.
  const bool told = entry.kind != EntryKind::noop;
  return one_value(values_.chosen(entry.index, told ? std::optional(check::fingerprint(entry)) : std::nullopt,
                                  acceptors_.front().membership, rule_));
}

}  // namespace quorate::sim
