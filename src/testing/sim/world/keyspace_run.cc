#include "sim/world/keyspace_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "check/bounded_staleness.h"
#include "check/linearizability.h"
#include "check/session.h"
#include "check/witness.h"

namespace quorate::sim {

namespace {
constexpr std::uint64_t search_budget = 3'000'000;
}

const Membership& KeyspaceRun::membership() const {
  return stage.checks.membership() ? *stage.checks.membership() : initial;
}

std::vector<Node*> KeyspaceRun::members() const {
  std::vector<Node*> out;
  out.reserve(nodes.size());
  for (const Member& member : membership().members) {
    Node* node = nodes.at(member.id.value - 1).get();
    if (!node->machine().gone()) out.push_back(node);
  }
  return out;
}

Node* KeyspaceRun::any_node(Rng& rng, bool only_up) const {
  Node* chosen = nullptr;
  std::uint32_t seen = 0;
  for (const auto& node : nodes) {
    if (only_up && (!node->up() || node->halted())) continue;
    if (rng.below(++seen) == 0) chosen = node.get();
  }
  return chosen;
}

Node* KeyspaceRun::any_to_ask(Rng& rng, bool healed) const {
  if (!healed) return any_node(rng, true);
  const auto all = members();
  return all.empty() ? nullptr : all[rng.below(all.size())];
}

bool KeyspaceRun::served() {
  const auto all = members();
  for (Node* node : all) clients->demand(*node);
  return std::ranges::all_of(all, [&](const Node* node) { return clients->met(*node); });
}

void KeyspaceRun::rest() {
  clients->stop();
  if (companion) companion->stop();
}

// A member that is gone may be needed to begin the verifiable log, or to endorse its next signers.
std::string KeyspaceRun::uncertified() {
  if (!stage.log_judge || std::ranges::any_of(nodes, [](const auto& node) { return node->machine().gone(); }))
    return {};
  std::string text;
  for (Node* node : members()) {
    if (!stage.log_judge->owes(node->id())) continue;
    text = fmt::format("node {} has no certificate: {}", node->id().value,
                       stage.log_judge->why_owed(node->id()));
    node->keyspace().certify(stage.log_judge->ask(node->id(), node->replica(), true));
    node->settle();
  }
  return text;
}

std::string KeyspaceRun::unrest() {
  const bool idle = clients->idle() && (!companion || companion->idle());
  const Index committed = stage.checks.last_committed();
  const auto all = members();
  const auto applied = [](Node* node) { return node->up() ? node->replica().applied() : Index(); };
  if (idle && std::ranges::all_of(all, [&](Node* node) { return node->up() && applied(node) == committed; }))
    return uncertified();
  std::string text = fmt::format("index {} is committed, but", committed.value);
  for (Node* node : all) text += fmt::format(" node {} at {}", node->id().value, applied(node).value);
  return idle ? text : text + "; an operation never ended";
}

void KeyspaceRun::final_checks(bool level) {
  for (Node* node : level ? members() : std::vector<Node*>()) node->judge_final_state(stage.model);
  if (companion) companion->final_checks();
  const auto history = clients->judged();
  // More than linearizability asks, and decided at once: a read that went wrong may by chance see the right
  // value.
  if (auto finding = check::check_bounded_staleness(history, 0); !finding.ok()) {
    stage.checks.fail("fresh reads", finding.explanation);
  }
  if (!check::witnessed(history)) {
    const auto finding = check::check_linearizable(history, search_budget);
    if (!finding.ok()) stage.checks.fail("linearizability", finding.explanation);
  }
  if (auto finding = check::check_monotonic_reads(history); !finding.ok()) {
    stage.checks.fail("monotonic reads", finding.explanation);
  }
  if (auto finding = check::check_read_your_writes(history); !finding.ok()) {
    stage.checks.fail("read your writes", finding.explanation);
  }
}

}  // namespace quorate::sim
