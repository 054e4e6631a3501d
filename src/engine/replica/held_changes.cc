#include "replica/held_changes.h"

#include <algorithm>
#include <utility>

#include "quorum/quorum.h"

namespace quorate::replica {

namespace rl = replicated_log;

std::optional<rl::Refused> HeldChanges::ask(Env& env, rl::Reconfigure change, bool unchecked) {
  if (holds(change.id)) return std::nullopt;  // this node leads again
  Held held{std::move(change), unchecked, env.now + common_.config.answer_timeout};
  if (!common_.leads() || may_pass(held)) return pass_on(env, std::move(held.change));
  held_.push_back(std::move(held));
  common_.arm_tick(env);
  return std::nullopt;
}

bool HeldChanges::holds(std::uint64_t id) const {
  return std::ranges::any_of(held_, [&](const Held& held) { return held.change.id == id; });
}

void HeldChanges::pump(Env& env) {
  for (std::size_t at = 0; at < held_.size();) {
    const Held& held = held_[at];
    const std::uint64_t id = held.change.id;
    const bool late = env.now >= held.deadline;
    std::optional<rl::Refusal> refusal;
    if (!common_.leads() || may_pass(held)) {
      const auto refused = pass_on(env, held.change);
      if (refused) refusal = refused->reason;
      if (refusal == rl::Refusal::busy) {  // a new leader, which can not commit anything yet
        if (!late) return;
        refusal = rl::Refusal::unhealthy;
      }
    } else if (late) {
      refusal = common_.changing ? rl::Refusal::change_pending : rl::Refusal::unhealthy;
    } else {
      ++at;
      continue;
    }
    std::erase_if(held_, [&](const Held& each) { return each.change.id == id; });
    if (refusal) ended_(id, *refusal);
  }
}

// A change that was done and undone may be asked for once more by who saw neither. Whom the log has removed
// is known for sure once the configuration in force is applied.
std::optional<rl::Refused> HeldChanges::pass_on(Env& env, rl::Reconfigure change) {
  const State& state = common_.state;
  const auto adds_removed = [&](const Member& member) {
    return std::ranges::find(change.base, member.id, &Member::id) == change.base.end() &&
           state.removed(member.id);
  };
  const std::uint64_t id = change.id;
  // It was held since an earlier generation. Here it would take votes (bft/motions.h).
  if (common_.lineage.byzantine()) return rl::Refused{id, rl::Refusal::lost_leadership, common_.leader};
  // Behind a Succession the change would be void, and could still keep that one from being committed.
  if (state.applied().index < common_.may_end_at) return rl::Refused{id, rl::Refusal::busy, common_.leader};
  if (!change.base.empty()) {
    if (state.applied().index < common_.membership_index)
      return rl::Refused{id, rl::Refusal::busy, common_.leader};
    if (std::ranges::any_of(change.members, adds_removed))
      return rl::Refused{id, rl::Refusal::superseded, common_.leader};
  }
  return runner_.ask(env, id, std::move(change));
}

bool HeldChanges::may_pass(const Held& held) const {
  return !common_.changing && (held.unchecked || enough_answer(held));
}

bool HeldChanges::enough_answer(const Held& held) const {
  const auto before = common_.membership.voters();
  const auto after = Membership{held.change.members, {}, {}}.voters();
  if (before.empty() || after.empty() || before == after) return true;
  const bool from_one_to_two =
      before.size() == 1 && after.size() == 2 && std::ranges::find(after, before.front()) != after.end();
  const auto is_new = [&](NodeId id) { return common_.membership.find(id) == nullptr; };
  if (from_one_to_two && std::ranges::any_of(after, is_new)) return true;
  const auto answers = std::ranges::count_if(
      after, [&](NodeId id) { return id == common_.config.self || held.heard.contains(id); });
  return static_cast<std::size_t>(answers) >= quorum::majority(after.size());
}

}  // namespace quorate::replica
