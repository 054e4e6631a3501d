// What ballots may carry (Paxos Made Simple §2.2), judged from what acceptors accept, before any two nodes
// execute different values: one ballot carries one value (P2a's proposals are numbered uniquely); a value is
// executed only if a quorum of the slot's acceptors had accepted it durably, under one and the same ballot;
// and from that ballot on every proposal carries it (P2b).
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "check/electorate.h"
#include "check/fingerprint.h"
#include "check/quorum_rule.h"
#include "core/ids.h"
#include "core/witness.h"

namespace quorate::check {

class OneValue {
 public:
  using Ballot = witness::Ballot;

  // Some acceptor accepts this proposal in this slot.
  [[nodiscard]] std::optional<std::string> accepted(Index slot, Ballot ballot, Fingerprint value) {
    Slot& state = slots_[slot];
    const auto [known, first] = state.proposals.try_emplace(ballot, Proposal{value, {}});
    if (known->second.value != value)
      return "ballot " + to_string(ballot) + " carries two values in slot " + to_string(slot);
    return first ? judge(slot, state) : std::nullopt;
  }
  // It is told that this is durable.
  void durable(Index slot, Ballot ballot, NodeId acceptor) {
    Proposal& proposal = slots_[slot].proposals[ballot];
    if (!proposal.has(acceptor)) proposal.acceptors.push_back(acceptor);
  }

  [[nodiscard]] bool accepted_by(Index slot, Ballot ballot, NodeId acceptor) const {  // durably
    const auto state = slots_.find(slot);
    if (state == slots_.end()) return false;
    const auto proposal = state->second.proposals.find(ballot);
    return proposal != state->second.proposals.end() && proposal->second.has(acceptor);
  }

  // The slot is executed somewhere, with this value (none: one that the log does not tell), and these were
  // its acceptors.
  [[nodiscard]] std::optional<std::string> chosen(Index slot, std::optional<Fingerprint> value,
                                                  const Membership& acceptors, QuorumRule rule = {}) {
    Slot& state = slots_[slot];
    for (const auto& [ballot, proposal] : state.proposals) {
      if (value && *value != proposal.value) continue;
      const auto has = [&accepted = proposal](NodeId id) { return accepted.has(id); };
      const bool few_will_do =
          rule.flexible() &&
          std::cmp_greater_equal(std::ranges::count_if(acceptors.voters(), has), rule.write);
      if (!few_will_do && !holds_quorum(acceptors, has)) continue;
      state.chosen = ballot;
      return judge(slot, state);
    }
    return "slot " + to_string(slot) + " is executed with a value that no " +
           (rule.flexible() ? "quorum" : "majority") + " accepted under one ballot";
  }

 private:
  struct Proposal {
    Fingerprint value = 0;
    std::vector<NodeId> acceptors;
    [[nodiscard]] bool has(NodeId id) const { return std::ranges::find(acceptors, id) != acceptors.end(); }
  };
  struct Slot {
    std::map<Ballot, Proposal> proposals;
    std::optional<Ballot> chosen;
  };
  static std::optional<std::string> judge(Index slot, const Slot& state) {
    if (!state.chosen) return std::nullopt;
    const auto chosen = state.proposals.find(*state.chosen);
    for (auto later = std::next(chosen); later != state.proposals.end(); ++later) {
      if (later->second.value == chosen->second.value) continue;
      return "ballot " + to_string(later->first) + " carries another value in slot " + to_string(slot) +
             " than was chosen by ballot " + to_string(chosen->first);
    }
    return std::nullopt;
  }

  std::unordered_map<Index, Slot> slots_;
};

}  // namespace quorate::check
