#include "replica/bft/motions.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

void Motions::change_protocol(const Env& env, const std::string& protocol, GenerationDone done) {
  const Generation& now = common_.lineage.now();
  vote(env, {now.number, now.protocol, protocol}, std::move(done));
}

void Motions::reconfigure(const Env& env, std::vector<Member> members, std::vector<Member> base, Done done) {
  if (common_.halted) return done(std::unexpected(Failure::stopping));
  std::ranges::sort(members, {}, &Member::id);
  std::ranges::sort(base, {}, &Member::id);
  const auto& known = common_.membership.members;
  if (!base.empty() && !same_members(base, known)) return done(std::unexpected(Failure::change_pending));
  if (!allows(members)) return done(std::unexpected(Failure::invalid));
  const auto too_early = [this](const Member& member) {
    const Member* now = common_.membership.find(member.id);
    return now != nullptr && now->role == Role::learner && member.role == Role::voter &&
           !standings_.keeps_up(member.id);
  };
  if (common_.membership.votes(common_.config.self) && std::ranges::any_of(members, too_early))
    return done(std::unexpected(Failure::not_ready));
  if (common_.config.strict_reconfiguration && !enough_answer(members))
    return done(std::unexpected(Failure::unhealthy));
  members = rebased(std::move(members), known, common_.state.applied().membership.members);  // see contexts.h
  vote(env, motion_for(std::move(members)),
       [done = std::move(done)](const Outcome<Generation>& outcome) mutable {
         outcome ? done(Bytes()) : done(std::unexpected(outcome.error()));
       });
}

void Motions::renew(const Env& env) {
  vote(env, motion_for(common_.state.applied().membership.members), [](const Outcome<Generation>&) {});
}

Succession Motions::motion_for(std::vector<Member> members) const {
  const Generation& now = common_.lineage.now();
  Succession motion{now.number, now.protocol, now.protocol, members};
  if (std::erase_if(motion.members, [](const Member& member) { return member.role != Role::voter; }) != 0)
    motion.known.members = std::move(members);
  return motion;
}

bool Motions::allows(const std::vector<Member>& members) const {
  const auto learners = [](const std::vector<Member>& all) {
    return static_cast<std::size_t>(std::ranges::count(all, Role::learner, &Member::role));
  };
  std::vector<Member> as_voters = members;
  for (Member& member : as_voters) member.role = Role::voter;
  if (learners(members) == members.size() || !common_.state.may_succeed(as_voters)) return false;
  const bool has_some = common_.lineage.byzantine() && learners(common_.membership.members) != 0;
  if (learners(members) == 0 || has_some) return true;
  const auto able = common_.host.all_able(learners_ability);
  if (!able) common_.host.warn("it can have no learner yet: " + able.error());
  return able.has_value();
}

// Below four members a quorum is all of them, so there a newcomer must be waited for.
bool Motions::enough_answer(const std::vector<Member>& members) const {
  const auto voters = static_cast<std::size_t>(std::ranges::count(members, Role::voter, &Member::role));
  const std::size_t needed = quorum::byzantine_quorum(voters);
  const auto answering = std::ranges::count_if(members, [&](const Member& member) {
    if (member.role != Role::voter) return false;
    if (common_.membership.find(member.id) == nullptr) return needed == voters;
    return member.id == common_.config.self || standings_.answers(member.id);
  });
  return std::cmp_greater_equal(answering, needed);
}

void Motions::vote(const Env& env, Succession motion, GenerationDone done) {
  const Member* self = common_.membership.find(common_.config.self);
  if (self != nullptr && self->role != Role::voter) return done(std::unexpected(Failure::invalid));
  Bytes body = codec::encode(motion);
  Waiting waiting{std::move(motion), env.now + common_.config.request_timeout / 2, std::move(done)};
  commands_.propose_succession(env, std::move(body),
                               [this, waiting = std::move(waiting)](const Outcome<Bytes>& outcome) mutable {
                                 if (!outcome) return waiting.done(std::unexpected(outcome.error()));
                                 waiting_.push_back(std::move(waiting));
                               });
}

void Motions::pump(const Env& env) {
  const Generation& reached = common_.state.generation();
  for (Waiting& each : std::exchange(waiting_, {})) {
    const Succession& motion = each.motion;
    if (common_.lineage.now().number <= motion.ends && env.now < each.deadline) {
      waiting_.push_back(std::move(each));
    } else if (reached.number <= motion.ends) {
      each.done(std::unexpected(Failure::unseconded));
    } else if (reached.protocol == motion.to &&
               (motion.members.empty() ||
                members_named(motion) == common_.state.applied().membership.members)) {
      each.done(reached);
    } else {
      each.done(std::unexpected(Failure::change_pending));
    }
  }
}

void Motions::close() {
  for (Waiting& each : std::exchange(waiting_, {})) each.done(std::unexpected(Failure::stopping));
}

}  // namespace quorate::replica
