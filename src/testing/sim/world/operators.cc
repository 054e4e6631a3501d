#include "sim/world/operators.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

// Asks again until the membership has the new machine instead of the old one.
void Operators::replace(std::uint32_t number) {
  if (run_->plan.over()) return;
  Machine*& lost = run_->plan.course(number).machine;
  Node*& fresh = newcomers_[number];
  if (lost == nullptr) {
    Rng rng(run_->plan[number].seed + run_->nodes.size());
    const Node* victim = victims_->any(*run_, rng);
    if (victim == nullptr) return;
    fresh = add_node();
    if (fresh == nullptr) return;
    lost = &victim->machine();
    run_->plan.took_effect(number);
    supervisor_->lose(*lost);
  }
  std::vector<Member> members = membership().members;
  const auto old = std::ranges::find(members, lost->id(), &Member::id);
  if (old == members.end()) return;
  *old = {fresh->id(), Role::voter, {}};
  ask_for(std::move(members));
  run_->plan.go_on(200ms, number);
}

void Operators::bring_newcomer(std::uint32_t number) {
  newcomers_[number] = add_node();
  join(number);
}

// An empty node becomes a learner, or a voter where there are none, so that somebody needs a snapshot.
void Operators::join(std::uint32_t number) {
  const Node* fresh = newcomers_[number];
  std::vector<Member> members = membership().members;
  if (run_->plan.over() || fresh == nullptr) return;
  if (std::ranges::find(members, fresh->id(), &Member::id) != members.end()) return;
  members.push_back({fresh->id(), Role::learner, {}});
  ask_for(std::move(members));
  run_->plan.go_on(200ms, number);
}

void Operators::ask_for(std::vector<Member> members) {
  std::ranges::sort(members, {}, &Member::id);
  Node* asked = any_node(run_->rng, true);
  if (asked == nullptr || asked->paused() || !bearable(members)) return;
  asked->reconfigure(std::move(members));
}

// True if the nodes whose disks may be damaged are few enough, where they must be.
bool Operators::bearable(const std::vector<Member>& members) {
  std::uint32_t voters = 0;
  std::uint32_t bad = 0;
  for (const Member& member : members) {
    if (member.role != Role::voter) continue;
    ++voters;
    if (victims_->has(member.id)) ++bad;
  }
  if (voters == 0 || (!run_->options.damaged_majority && bad > limits_->spare(voters))) return false;
  return limits_->allows(members);
}

Node* Operators::add_node() {
  if (run_->nodes.size() == most_nodes) return nullptr;
  run_->nodes.push_back(std::make_unique<Node>(run_->stage, add_machine(run_->stage), Membership{}));
  if (run_->byzantine_now() || run_->options.protocol.make_byzantine)
    run_->nodes.back()->invite(std::string(run_->stage.checks.protocol()), membership().voters());
  supervisor_->start(run_->nodes.back()->machine());
  return run_->nodes.back().get();
}

// Most of the voters are replaced at once: a quorum of the new ones may have none of the old.
std::optional<std::vector<Member>> Operators::draw_move(Rng& rng, std::vector<Member> members) {
  const std::size_t wanted = std::max<std::size_t>(members.size(), 2);
  const std::size_t stay = rng.below((wanted + 1) / 2);
  while (members.size() > stay)
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(rng.below(members.size())));
  while (members.size() < wanted) {
    Node* former = rng.chance(0.5) ? any_node(rng, true) : nullptr;
    const bool free =
        former != nullptr && std::ranges::find(members, former->id(), &Member::id) == members.end();
    Node* node = free ? former : add_node();
    if (node == nullptr) return std::nullopt;
    members.push_back({node->id(), Role::voter, {}});
  }
  std::ranges::sort(members, {}, &Member::id);
  if (!bearable(members)) return std::nullopt;
  return members;
}

// Who got no answer asks somebody else for the same.
std::optional<std::vector<Member>> Operators::draw_members(Rng& rng) {
  if (wanted_ && rng.chance(0.3) && bearable(*wanted_)) return wanted_;
  return wanted_ = draw_change(rng);
}

std::optional<std::vector<Member>> Operators::draw_change(Rng& rng) {
  std::vector<Member> members = membership().members;
  if (rng.chance(0.12)) return draw_move(rng, std::move(members));
  const std::uint64_t changes = rng.chance(0.6) ? 1 : rng.between(2, 4);
  for (std::uint64_t i = 0; i < changes; ++i) {
    const std::uint64_t choice = rng.below(10);
    if (choice < 4 && members.size() < 7) {
      Node* fresh = add_node();
      if (fresh != nullptr)
        members.push_back({fresh->id(), rng.chance(0.6) ? Role::voter : Role::learner, {}});
    } else if (choice < 7 && members.size() > 1) {
      members.erase(members.begin() + static_cast<std::ptrdiff_t>(rng.below(members.size())));
    } else if (choice < 9 && !members.empty()) {
      auto& member = members[rng.below(members.size())];
      member.role = member.role == Role::voter ? Role::learner : Role::voter;
    } else {
      // One that was removed comes back, with what it had.
      Node* former = any_node(rng, true);
      if (former != nullptr && std::ranges::find(members, former->id(), &Member::id) == members.end()) {
        members.push_back({former->id(), Role::voter, {}});
      }
    }
  }
  std::ranges::sort(members, {}, &Member::id);
  if (!bearable(members)) return std::nullopt;
  return members;
}

// In effect from the moment it is asked for until it has an outcome.
void Operators::change_membership(std::uint32_t number, Rng& rng) {
  auto members = draw_members(rng);
  Node* node = any_node(rng, true);
  if (!members || node == nullptr || node->paused()) return;
  run_->plan.took_effect(number);
  // Some operators chose by what they had seen just now, and others whatever there was.
  auto base = rng.chance(0.5) ? membership().members : std::vector<Member>();
  node->reconfigure(
      std::move(*members), [this, number](const replica::Outcome<Bytes>&) { run_->plan.ended(number); },
      std::move(base));
}

// The Byzantine ones are few, and get a second chance.
const Descriptor& Operators::draw_protocol(Rng& rng) const {
  const auto draw = [&]() -> const Descriptor& {
    return run_->options.changes[rng.below(run_->options.changes.size())];
  };
  const Descriptor& first = draw();
  return first.make_byzantine || !run_->options.byzantine() ? first : draw();
}

// Mostly where it leads, or by two at once.
void Operators::change_protocol(std::uint32_t number, Rng& rng) {
  run_->plan.took_effect(number);
  auto under_way = std::make_shared<int>(rng.chance(0.3) ? 2 : 1);
  for (int left = *under_way; left != 0; --left) {
    Node* node = any_node(rng, true);
    const Descriptor& next = draw_protocol(rng);
    if (node == nullptr || node->paused()) {
      --*under_way;
      continue;
    }
    const auto ask = [&](Node& at) {
      const std::size_t request = run_->stage.checks.succession_asked(at.id(), std::string(next.name));
      auto answered = [this, number, request,
                       under_way](const replica::Outcome<replica::Generation>& outcome) {
        run_->stage.checks.succession_ended(request, outcome);
        if (--*under_way == 0) run_->plan.ended(number);
      };
      at.keyspace().change_protocol(std::string(next.name), std::move(answered));
      at.settle();
    };
    if (node->replica().byzantine()) {
      limits_->second(*node, [&](Node& other) {
        ++*under_way;
        ask(other);
      });
    }
    ask(*node);
  }
  if (*under_way == 0) run_->plan.ended(number);
}

void Operators::transfer_leadership(std::uint32_t number, Rng& rng) {
  if (!run_->options.changes.empty() && rng.chance(0.7)) return change_protocol(number, rng);
  Node* node = any_node(rng, true);
  Node* to = any_node(rng, false);
  if (node == nullptr || node->paused()) return;
  run_->plan.took_effect(number);
  node->keyspace().transfer(to->id(), [this, number, node, to](const replica::Outcome<Bytes>& outcome) {
    run_->plan.ended(number);
    if (outcome) run_->stage.checks.handed_over(node->id(), to->id(), node->epoch());
  });
  node->settle();
}

// For ambushes.

void Operators::change_members(Node& at, Rng& rng) {
  if (!run_->options.faults.has(FaultKind::membership)) return;
  if (auto members = draw_members(rng)) at.reconfigure(std::move(*members));
}

void Operators::ask_again(Node& at) {
  if (!wanted_ || !bearable(*wanted_)) return;
  // The second read can not share with the first what that one waits for.
  for (int reads = 0; reads < 2; ++reads) {
    at.keyspace().read(replicated_log::ReadMode::quorum, [](const replica::Outcome<Index>&) {});
    at.settle();
  }
  at.reconfigure(*wanted_);
}

void Operators::hand_over(Node& leader, Rng& rng) {
  if (!run_->options.faults.has(FaultKind::transfer)) return;
  if (!leader.up() || leader.halted() || leader.paused()) return;
  const Node& to = *run_->nodes[rng.below(run_->nodes.size())];
  leader.keyspace().transfer(to.id(), [](const replica::Outcome<Bytes>&) {});
  leader.settle();
}

}  // namespace quorate::sim
