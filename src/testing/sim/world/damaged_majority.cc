#include "sim/world/damaged_majority.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "check/electorate.h"

namespace quorate::sim {

namespace {

constexpr Duration stillness = 1500ms;  // in which somebody would have been elected, or answered
constexpr Duration calm_bound = 10s;  // for all to come to rest: leaders that step down, operations under way

}  // namespace

bool DamagedMajority::holds_up() {
  const bool held_up = run_->options.damaged_majority && !whole_quorum();
  held_up ? judge_waiting() : waiting_.reset();
  return held_up;
}

// Whether somebody could be elected, or a quorum of acceptors is there. Else nobody can know what was
// committed.
bool DamagedMajority::whole_quorum() const {
  const ProtocolJudge& last = run_->stage.checks.last_judge();
  if (last.copied()) {
    const bool electable = std::ranges::any_of(
        run_->nodes, [&](const auto& node) { return check::could_lead(last.copies(), node->id()); });
    // Where protocols change, nodes may also need a quorum of an earlier generation to reach the last.
    if (!electable || run_->options.changes.empty()) return electable;
  }
  check::NodeSet there = 0;
  for (const auto& node : run_->nodes) {
    const bool forgot = node->up() && node->replica().rejoining();  // what it accepted
    if (!node->gone() && !forgot) there |= check::set_of(node->id());
  }
  const check::QuorumRule rule = run_->options.quorums();
  if (!rule.flexible()) return check::is_quorum(membership(), there);
  // A leader in office needs fewer than an election does.
  const bool led = std::ranges::any_of(
      run_->nodes, [](const auto& node) { return node->up() && node->leader() == node->id(); });
  const std::size_t voters = membership().voters().size();
  return std::cmp_greater_equal(std::popcount(check::voters(membership()) & there),
                                led ? rule.to_write(voters) : rule.to_elect(voters));
}

// A leader of a later term may still be in office, and bring a majority what it lost: that is not waiting.
void DamagedMajority::judge_waiting() {
  const Index committed = run_->stage.checks.last_committed();
  const std::uint64_t answered = run_->main.clients->acknowledged_by_quorum();
  if (!waiting_) waiting_ = {run_->stage.now, run_->stage.now, committed, answered};
  if (waiting_->committed != committed || waiting_->answered != answered)
    waiting_ = {waiting_->begun, run_->stage.now, committed, answered};
  const bool settled =
      std::ranges::all_of(run_->nodes, [&](const auto& node) { return node->up() || node->gone(); });
  if (settled && run_->stage.now - waiting_->since > stillness) return all_wait();
  if (run_->stage.now - waiting_->begun > calm_bound)
    run_->stage.checks.fail(
        "refusal", fmt::format("no quorum is whole, and after {} ms {}", calm_bound.count() / 1'000'000,
                               settled ? "commands are still answered" : "a node is not back"));
}

// Acceptors may decide a change of members, and execute it only once a quorum of the new members has it.
bool DamagedMajority::next_members_damaged() const {
  if (run_->stage.checks.last_judge().witness().nature().order != witness::Order::slots) return false;
  check::NodeSet whole = 0;
  std::map<std::vector<NodeId>, check::NodeSet> expecting;  // who was told of these voters
  for (const auto& node : run_->nodes) {
    if (node->gone()) continue;
    if (!node->up() || !node->replica().rejoining()) whole |= check::set_of(node->id());
    if (!node->up()) continue;
    const auto status = node->replica().status();
    if (status.membership_index > run_->stage.checks.membership_index())
      expecting[status.membership.voters()] |= check::set_of(node->id());
  }
  return std::ranges::any_of(expecting, [&](const auto& each) {
    const auto& [voters, told] = each;
    const auto is_whole = [&](NodeId id) { return (whole & check::set_of(id)) != 0; };
    return voters != membership().voters() && check::is_quorum(membership(), told) &&
           2 * static_cast<std::size_t>(std::ranges::count_if(voters, is_whole)) <= voters.size();
  });
}

// Which configuration holds for the next slot of a log without leaders only its nodes know: there a node that
// is gone may be one too many.
bool DamagedMajority::explains_standstill() {
  if (!run_->options.damaged_majority) return false;
  const bool explained = (!run_->options.copies_logs() && run_->any_gone()) || next_members_damaged();
  if (explained) all_wait();
  return explained;
}

// Nobody goes on as if nothing had happened.
void DamagedMajority::all_wait() {
  for (const auto& node : run_->nodes) {
    if (!node->up()) continue;
    if (run_->options.leaders() && node->leader() == node->id())
      run_->stage.checks.fail("refusal",
                              fmt::format("node {} leads, though no quorum is whole", node->id().value));
    if (run_->stage.checks.copies().abstains(node->id()) && !node->replica().rejoining())
      run_->stage.checks.fail(
          "refusal", fmt::format("node {} lacks what it lost, and does not say so", node->id().value));
  }
  waits_ = true;
  run_->main.rest();
  run_->enter(Phase::over, "over: all wait");
}

}  // namespace quorate::sim
