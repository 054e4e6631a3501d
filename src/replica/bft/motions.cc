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
  if (!common_.state.may_succeed(members)) return done(std::unexpected(Failure::invalid));
  if (common_.config.strict_reconfiguration && !enough_answer(members))
    return done(std::unexpected(Failure::unhealthy));
  const Generation& now = common_.lineage.now();
  members = rebased(std::move(members), known, common_.state.applied().membership.members);  // see contexts.h
  vote(env, {now.number, now.protocol, now.protocol, std::move(members)},
       [done = std::move(done)](const Outcome<Generation>& outcome) mutable {
         outcome ? done(Bytes()) : done(std::unexpected(outcome.error()));
       });
}

// Below four members a quorum is all of them, so there a newcomer must be waited for.
bool Motions::enough_answer(const std::vector<Member>& members) const {
  const std::size_t needed = quorum::byzantine_quorum(members.size());
  const auto answering = std::ranges::count_if(members, [&](const Member& member) {
    if (common_.membership.find(member.id) == nullptr) return needed == members.size();
    return member.id == common_.config.self || standings_.answers(member.id);
  });
  return std::cmp_greater_equal(answering, needed);
}

void Motions::vote(const Env& env, Succession motion, GenerationDone done) {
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
               (motion.members.empty() || motion.members == common_.state.applied().membership.members)) {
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
