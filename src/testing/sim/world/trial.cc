#include "sim/world/trial.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/judges/skeptic.h"

namespace quorate::sim {

namespace {

constexpr Duration calm = 1s;          // without a change of leader before anything is judged
constexpr Duration longest_wait = 8s;  // to come to that
constexpr Duration apart = 700ms;      // several election time-outs
constexpr Duration together = 600ms;
constexpr Duration stalled = 1500ms;   // three election time-outs are allowed
constexpr unsigned most_attempts = 3;  // to hand over: its time is bounded, and disks may be slow
constexpr Duration loaded = 1500ms;    // for a node that was away to be level again
constexpr std::uint64_t most_restores = 4;
constexpr Duration changing = 5s;  // for two changes of members, while no client asks for anything

}  // namespace

bool Trial::leaders() {
  if (run_->options.changes.empty()) return run_->options.leaders();
  return std::ranges::all_of(members(), [this](Node* node) { return has_leaders(stage_, *node); });
}

// (A partition is drawn apart, so that the other numbers of a seed stay what they were.)
std::optional<Trial::Kind> Trial::draw() {
  constexpr double trials = 0.3;
  constexpr double partitions = 0.2;  // of the others
  if (run_->options.damaged_majority) return std::nullopt;
  if (run_->options.lasting) return Kind::parted;
  if (run_->options.behind && leaders()) return Kind::behind;
  if (run_->rng.chance(trials)) return leaders() ? static_cast<Kind>(run_->rng.below(6)) : Kind::change;
  if (Rng(run_->seed ^ 0x4c41'5354).chance(partitions)) return Kind::parted;
  return std::nullopt;
}

void Trial::begin() {
  const auto kind = draw();
  if (!kind) return run_->rest();
  run_->enter(Phase::trial, "trial");
  kind_ = *kind;
  since_ = stage_.now;
  leaderships_ = stage_.leaderships;
}

void Trial::go_on() {
  switch (part_) {
    case Part::calm:
      if (stage_.now - run_->entered > longest_wait) return run_->rest();
      if (stage_.leaderships != leaderships_) {
        since_ = stage_.now;
        leaderships_ = stage_.leaderships;
      }
      if (stage_.now - since_ >= calm && !start()) run_->rest();
      return;
    case Part::during:
      if (kind_ == Kind::change) return continue_changes();
      if (kind_ == Kind::hand_over) return continue_hand_over();
      if (kind_ == Kind::parted) return partition_->go_on() ? void() : run_->rest();
      if (stage_.now >= since_) judge();
      return;
    case Part::after:
      if (stage_.now < since_) return;
      if (const auto restores = stage_.checks.restores(node_->id()).count - restores_;
          restores > most_restores && stage_.leaderships == leaderships_)
        stage_.checks.fail("convergence",
                           fmt::format("node {} was away and comes back: it is brought one state after the "
                                       "other, {} by now",
                                       node_->id().value, restores));
      if (stage_.leaderships != leaderships_)
        stage_.checks.fail("stability", fmt::format("node {} was away and comes back: the leader changes",
                                                    node_->id().value));
      return run_->rest();
  }
}

// False if this is no cluster in which anything must follow: it must bear the loss of one voter.
bool Trial::start() {
  // The protocol may have changed since the trial was drawn.
  const bool of_leaders = kind_ != Kind::change && kind_ != Kind::parted;
  if (of_leaders && !leaders()) return false;
  if (!limits_->bears_trial(kind_ == Kind::change)) return false;
  if (kind_ == Kind::change) {
    start_changes();
    return true;
  }
  const Membership& now = membership();
  std::vector<Node*> followers;
  Node* leader = nullptr;
  for (const NodeId id : now.voters()) {
    Node& node = *run_->nodes.at(id.value - 1);
    if (!node.up() || node.gone()) continue;
    if (node.leader() != id) {
      followers.push_back(&node);
    } else if (std::exchange(leader, &node) != nullptr) {
      return false;
    }
  }
  if (kind_ == Kind::parted && leader != nullptr && !now.joint())
    return start_partition(std::move(followers), *leader);
  const std::size_t needed = stage_.checks.last_judge().rule().to_elect(now.voters().size());
  const bool at_follower = kind_ != Kind::stall && kind_ != Kind::lonely;
  if (now.joint() || leader == nullptr || followers.size() < needed) return false;
  // A leader rightly waits longer for members that said they are busy. The trial begins once that is over.
  auto& host = leader->machine().node();
  if (!at_follower && host.excused(leader->id(), host.io().env().now)) return true;
  node_ = at_follower ? followers[run_->rng.below(followers.size())] : leader;
  part_ = Part::during;
  if (kind_ == Kind::hand_over) {
    asked_ = false;
    attempts_ = 0;
    since_ = stage_.now;
    return true;
  }
  if (kind_ == Kind::behind) run_->main.clients->load(*leader, 5ms);
  if (kind_ == Kind::stall) {
    leader->machine().stall(true);
    run_->main.clients->demand_again();  // something to write
    for (Node* node : followers) run_->main.clients->demand(*node);
  } else {
    cut_off(*node_, true);
  }
  since_ = stage_.now + (kind_ == Kind::stall ? stalled : apart);
  return true;
}

void Trial::judge() {
  Node& node = *node_;
  if (kind_ == Kind::stall) {
    node.machine().stall(false);
  } else {
    cut_off(node, false);
  }
  if (kind_ == Kind::rejoin || kind_ == Kind::behind) {
    part_ = Part::after;
    since_ = stage_.now + (kind_ == Kind::rejoin ? together : loaded);
    restores_ = stage_.checks.restores(node.id()).count;
    return;
  }
  if (node.up() && node.leader() == node.id()) {
    stage_.checks.fail("stability",
                       fmt::format("node {} still leads, though {}", node.id().value,
                                   kind_ == Kind::stall ? "its disk stalls" : "nobody hears it"));
  }
  run_->rest();
}

// Whom the leader hands over to leads, while all is calm, and no election time-out passes before: nobody asks
// whether the leader is live.
void Trial::continue_hand_over() {
  if (asked_ && node_->up() && node_->leader() == node_->id()) return run_->rest();
  if (stage_.now < since_) return;
  if (std::exchange(asked_, false)) {
    since_ = stage_.now + calm;
    return;
  }
  if (attempts_ == most_attempts) {
    stage_.checks.fail("liveness",
                       fmt::format("leadership is not handed over while all is calm, at last not to node {}",
                                   node_->id().value));
    return run_->rest();
  }
  std::vector<Node*> followers;
  Node* leader = nullptr;
  for (Node* node : members()) {
    if (!node->up() || node->halted()) continue;
    if (node->leader() == node->id()) {
      leader = node;
    } else if (membership().votes(node->id())) {
      followers.push_back(node);
    }
  }
  if (leader == nullptr || followers.empty()) return run_->rest();
  node_ = followers[run_->rng.below(followers.size())];
  asked_ = true;
  since_ = stage_.now + stage_.tuning.settings.election_timeout;
  ++attempts_;
  leader->keyspace().transfer(node_->id(), [](const replica::Outcome<Bytes>&) {});
  leader->settle();
}

bool Trial::start_partition(std::vector<Node*> voters, Node& leader) {
  voters.push_back(&leader);
  partition_.emplace(stage_, *run_->main.clients, Rng(run_->seed ^ 0x5041'5254), std::move(voters),
                     membership().voters().size(), leader);
  part_ = Part::during;
  return partition_->possible();
}

// One more member, and then without it again: each change must come into force by itself, though no command
// and no read pushes the log on.
void Trial::start_changes() {
  run_->main.rest();
  node_ = nullptr;
  asked_ = made_ = false;
  part_ = Part::during;
  since_ = stage_.now + changing;
}

void Trial::continue_changes() {
  if (!run_->main.clients->idle()) {
    since_ = stage_.now + changing;
    return;
  }
  auto members = membership().members;
  const bool there =
      node_ != nullptr && std::ranges::find(members, node_->id(), &Member::id) != members.end();
  if (made_ && !there && !asked_) return run_->rest();
  if (stage_.now >= since_) {
    stage_.checks.fail("liveness", "a change of members does not come into force while all is calm");
    return run_->rest();
  }
  if (asked_ || membership().joint()) return;
  if (node_ == nullptr) node_ = operators_->add_node();
  if (node_ == nullptr) return run_->rest();
  if (there) {
    std::erase_if(members, [&](const Member& member) { return member.id == node_->id(); });
  } else {
    // A voter may be refused where another one is gone.
    const bool whole = this->members().size() == members.size();
    members.push_back({node_->id(), whole && run_->rng.chance(0.5) ? Role::voter : Role::learner, {}});
  }
  const auto all = this->members();
  Node* at = all[run_->rng.below(all.size())];
  if (!at->up() || at->halted()) return;
  asked_ = true;
  at->reconfigure(std::move(members), [this](const replica::Outcome<Bytes>& outcome) {
    asked_ = false;
    made_ = made_ || outcome.has_value();
  });
}

void Trial::cut_off(const Node& node, bool cut) {
  for (const auto& other : run_->nodes) {
    if (other->slot() == node.slot()) continue;
    for (const auto& [from, to] :
         {std::pair(node.slot(), other->slot()), std::pair(other->slot(), node.slot())})
      cut ? stage_.network.cut(from, to) : stage_.network.mend(from, to);
  }
}

}  // namespace quorate::sim
