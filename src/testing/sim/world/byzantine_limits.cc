#include "sim/world/byzantine_limits.h"

#include <algorithm>
#include <functional>

#include "quorum/quorum.h"
#include "sim/kernel/draw.h"

namespace quorate::sim {

// Some seeds leave the Byzantine protocols out, so that changes between the others still meet all faults. So
// do runs that damage a majority.
Options ByzantineLimits::draw_protocols(Options options, std::uint64_t seed) {
  const auto byzantine = [](const Descriptor& each) { return each.make_byzantine != nullptr; };
  if (byzantine(options.protocol)) return options;
  const bool others = std::ranges::count_if(options.changes, std::not_fn(byzantine)) > 1;
  if (options.damaged_majority || (others && Rng(seed ^ 0x4259'5a41).chance(0.25)))
    std::erase_if(options.changes, byzantine);
  return options;
}

void ByzantineLimits::tune() {
  // Few batches are under way at once. With a slow flush for each single request, clients would ask for more
  // than can be done.
  auto& settings = run_->stage.tuning.settings;
  if (run_->options.byzantine() && run_->stage.tuning.sync_time > 1ms)
    settings.max_batch_bytes = std::max(settings.max_batch_bytes, std::size_t{4096});
  // A turn here has one frame, and a run is short. With the usual numbers no signature would be checked on
  // another thread, and no member would vote without a state.
  Rng habits(run_->seed ^ 0x4259'5a44);
  auto& replica = run_->stage.tuning.replica;
  if (habits.chance(0.5)) replica.checks_in_a_turn = habits.below(2);
  replica.attempts_before_voting = static_cast<unsigned>(habits.below(3));
  // Small bounds in most runs: with the usual ones no log is ever cut.
  Rng rng(run_->seed ^ 0x4259'5a42);
  if (run_->options.usual_bounds || !rng.chance(0.8)) return;
  for (Descriptor& each : run_->options.changes) {
    if (auto make = each.witness->confined_byzantine(rng)) each.make_byzantine = std::move(make);
    if (each.make_byzantine && each.name == run_->options.protocol.name) run_->options.protocol = each;
  }
}

// To leave a Byzantine generation takes several steps, and some milliseconds. Few faults would meet them by
// chance.
void ByzantineLimits::aim_at_changes(FaultSet allowed, std::vector<Fault>& plan) const {
  using enum FaultKind;
  static constexpr FaultKind kinds[] = {power_loss, power_loss, power_cut, kill,       restart_all, pause,
                                        partition,  one_way,    loss,      membership, transfer};
  Rng rng(run_->seed ^ 0x4259'5a43);
  for (const Fault& change : std::vector(plan)) {
    if (change.kind != transfer) continue;
    for (std::uint64_t left = rng.below(3); left != 0; --left) {
      const FaultKind kind = kinds[rng.below(std::size(kinds))];
      const Moment from = change.from + log_uniform(rng, 1ms, 100ms);
      const Moment until = std::min(from + usual_length(kind, rng), run_->length);
      if (allowed.has(kind) && from < run_->length)
        plan.push_back({kind, from, until, rng.unit(), rng.next(), false});
    }
  }
}

// A damaged node is one of the f of a Byzantine generation, until the others have begun the next one for it.
std::size_t ByzantineLimits::spare(std::size_t voters) const {
  const std::size_t crashes = run_->options.quorums().spare(voters);
  return run_->options.byzantine() ? std::min(crashes, quorum::byzantine_faults(voters)) : crashes;
}

bool ByzantineLimits::allows(const std::vector<Member>& members) {
  if (!run_->options.byzantine()) return true;
  if (!keeps_witnesses(members)) return false;
  lineups_.push_back(members);
  return true;
}

// A member that was away believes f + 1 of the voters that it knows. So many must stay, whichever it knows.
bool ByzantineLimits::keeps_witnesses(const std::vector<Member>& members) const {
  return std::ranges::all_of(lineups_, [&](const std::vector<Member>& known) {
    const auto voters = Membership{known, {}, {}}.voters();
    const auto stay = static_cast<std::size_t>(std::ranges::count_if(voters, [&](NodeId id) {
      return std::ranges::find(members, id, &Member::id) != members.end() && !victims_->has(id);
    }));
    return stay >= std::min(voters.size(), quorum::byzantine_faults(voters.size()) + 2);  // one is itself
  });
}

// Now and then one too few: that vote stands, and a later one may make up the number.
void ByzantineLimits::second(Node& asked, const std::function<void(Node&)>& ask) {
  std::vector<Node*> others = run_->main.members();
  const Membership& members = run_->main.membership();
  std::erase_if(others, [&](Node* node) {
    return node == &asked || !members.votes(node->id()) || !node->up() || node->halted() || node->paused();
  });
  std::size_t left = quorum::byzantine_faults(members.voters().size());
  if (left != 0 && !run_->plan.over() && run_->rng.chance(0.1)) --left;
  for (; left != 0 && !others.empty(); --left) {
    const auto next = others.begin() + static_cast<std::ptrdiff_t>(run_->rng.below(others.size()));
    ask(**next);
    others.erase(next);
  }
}

// The time-outs of a Byzantine protocol double while nothing is committed, so they may have become as long as
// the faults lasted. One more doubles them again where the next leader is gone.
void ByzantineLimits::allow_for_time_outs() {
  const auto runs_one = [](Node* node) { return node->up() && node->replica().byzantine(); };
  if (run_->options.byzantine() &&
      (run_->byzantine_now() || std::ranges::any_of(run_->main.members(), runs_one)))
    slack_ = 2 * run_->length;
}

// A Byzantine protocol needs n - f voters that all hear each other, before and after a change.
bool ByzantineLimits::bears_trial(bool of_changes) const {
  return !run_->byzantine_now() ||
         (of_changes && run_->main.members().size() == run_->main.membership().members.size());
}

}  // namespace quorate::sim
