#include "replica/changes.h"

#include <algorithm>
#include <utility>

namespace quorate::replica {

namespace rl = replicated_log;

namespace {
constexpr std::size_t most_changes = 64;  // of this node, under way
}  // namespace

Changes::Changes(Common& common, Runner& runner, Reads& reads)
    : common_(common),
      runner_(runner),
      reads_(reads),
      held_(common, runner, [this](auto id, auto refusal) { ended(id, refusal); }) {}

void Changes::reconfigure(const Env& env, std::vector<Member> members, Done done, std::vector<Member> base) {
  std::ranges::sort(members, {}, &Member::id);
  std::ranges::sort(base, {}, &Member::id);
  Change change;
  change.members = std::move(members);
  change.base = std::move(base);
  const auto id = begin(env, std::move(change), std::move(done));
  if (!id) return;
  // These may be the members by an old state alone, and others by now.
  reads_.read(env, rl::ReadMode::quorum, [this, id = *id](const Outcome<Index>& fresh) {
    if (const auto it = own_.find(id); fresh && it != own_.end()) it->second.caught_up = true;
  });
}

void Changes::transfer(const Env& env, NodeId to, Done done) {
  Change change;
  change.to = to;
  begin(env, std::move(change), std::move(done));
}

std::optional<std::uint64_t> Changes::begin(const Env& env, Change change, Done done) {
  const auto failed = [&](Failure failure) {
    done(std::unexpected(failure));
    return std::nullopt;
  };
  if (common_.halted) return failed(Failure::stopping);
  if (own_.size() >= most_changes) return failed(Failure::overloaded);
  change.done = std::move(done);
  change.deadline = env.now + common_.config.request_timeout;
  const std::uint64_t id = common_.new_id();
  own_.emplace(id, std::move(change));
  common_.arm_tick(env);
  return id;
}

void Changes::pump(Env& env) {
  if (!own_.empty()) {
    finish_in_force();
    // A Byzantine protocol calls every change invalid, also one that the generation before has made.
    const bool may_ask = !common_.leader.none() && !common_.lineage.byzantine();
    std::vector<std::uint64_t> unasked;
    for (const auto& [id, change] : own_) {
      if (!change.asked && may_ask) unasked.push_back(id);
    }
    for (const std::uint64_t id : unasked) ask(env, id);
  }
  held_.pump(env);
}

void Changes::ask(Env& env, std::uint64_t id) {
  auto it = own_.find(id);
  if (it == own_.end()) return;
  Change& change = it->second;
  const bool unchecked = !common_.config.strict_reconfiguration;
  change.in_doubt = change.in_doubt || change.unanswered || change.accepted;
  change.unanswered = !common_.leads();
  change.forwarded = change.forwarded || change.unanswered;
  change.asked = true;
  change.taken = false;
  change.asked_at = env.now;
  if (common_.leads()) {
    const auto refused = change.members ? held_.ask(env, {id, *change.members, change.base}, unchecked)
                                        : runner_.ask(env, id, rl::TransferLeadership{id, change.to});
    answered(id, refused ? std::optional(refused->reason) : std::nullopt);
  } else if (change.members) {
    common_.send(common_.leader, ForwardReconfigure{id, *change.members, common_.config.incarnation,
                                                    change.base, unchecked, !change.in_doubt});
  } else {
    common_.send(common_.leader, ForwardTransfer{id, change.to, common_.config.incarnation});
  }
}

void Changes::answered(std::uint64_t id, std::optional<rl::Refusal> refusal, bool ended) {
  auto it = own_.find(id);
  if (it == own_.end()) return;
  Change& change = it->second;
  change.unanswered = false;
  // That leader may have taken the change up, though its first answer was lost.
  if (refusal == rl::Refusal::lost_leadership) change.in_doubt = true;
  if (!refusal && !ended) {
    change.accepted = change.taken = true;
    return;
  }
  const auto failure = refusal ? final_failure(change, *refusal, ended) : std::nullopt;
  if (refusal && !failure) return;  // asked again by the next tick
  Done done = std::move(own_.extract(it).mapped().done);
  failure ? done(std::unexpected(*failure)) : done(Bytes());
}

// How a refused change ends, if it does.
std::optional<Failure> Changes::final_failure(const Change& change, rl::Refusal refusal, bool ended) {
  // What is under way may be this very change, begun by an earlier request.
  const bool first = (ended || !change.accepted) && !change.in_doubt;
  switch (refusal) {
    case rl::Refusal::invalid: return Failure::invalid;
    case rl::Refusal::not_ready: return first ? std::optional(Failure::not_ready) : std::nullopt;
    case rl::Refusal::change_pending: return first ? std::optional(Failure::change_pending) : std::nullopt;
    case rl::Refusal::superseded:
      return change.in_doubt ? std::nullopt : std::optional(Failure::change_pending);
    case rl::Refusal::unhealthy: return first ? std::optional(Failure::unhealthy) : std::nullopt;
    case rl::Refusal::busy:
      // A transfer that the leader took up and gave up: the target may still campaign.
      return change.taken && !change.members ? std::optional(Failure::timed_out) : std::nullopt;
    default: return std::nullopt;
  }
}

void Changes::leader_changed() {
  transfers_of_others_.clear();
  for (auto& [id, change] : own_) change.asked = false;
}

void Changes::membership_changed(const rl::MembershipChanged& event) {
  if (event.committed) {  // with it what came of them; not of those that waited for this
    std::erase_if(reconfigurations_of_others_, [&](const auto& asked) {
      if (held_.holds(asked.first)) return false;
      remember(asked.second, rl::Refusal::lost_leadership);  // a late copy must not be refused for good
      return true;
    });
  }
  if (event.done != 0) lasting_ = event.done;
  finish_in_force();
}

void Changes::refused(const rl::Refused& event) {
  if (auto asker = transfers_of_others_.extract(event.id)) return answer(asker.mapped(), event.reason);
  if (auto asker = reconfigurations_of_others_.extract(event.id)) return answer(asker.mapped(), event.reason);
  answered(event.id, event.reason);
}

// The leader knows what becomes of a change that it had taken up.
void Changes::ended(std::uint64_t id, std::optional<rl::Refusal> refusal) {
  if (auto other = reconfigurations_of_others_.extract(id)) return answer(other.mapped(), refusal, true);
  answered(id, refusal, true);
}

// What was asked of it comes to nothing there, and is asked of the next one.
void Changes::protocol_ended() {
  lasting_ = 0;
  for (const auto* askers : {&reconfigurations_of_others_, &transfers_of_others_}) {
    for (const auto& [id, asker] : *askers) answer(asker, rl::Refusal::lost_leadership);
  }
  reconfigurations_of_others_.clear();
  leader_changed();
}

bool Changes::in_force(const Change& change) const {
  if (!change.members) return common_.leader == change.to;
  const Membership& applied = common_.state.applied().membership;
  return change.caught_up && !applied.joint() &&
         applied.members == rebased(*change.members, change.base, applied.members);
}

void Changes::finish_in_force() {
  if (lasting_ != 0 && common_.state.idle() && !common_.generation_is_over())
    ended(std::exchange(lasting_, 0), std::nullopt);
  for (auto it = own_.begin(); it != own_.end();) {
    if (!in_force(it->second)) {
      ++it;
      continue;
    }
    Done done = std::move(it->second.done);
    it = own_.erase(it);
    done(Bytes());
  }
}

void Changes::expire(const Env& env) {
  for (auto it = own_.begin(); it != own_.end();) {
    Change& change = it->second;
    if (env.now >= change.deadline) {
      const bool may_happen = change.accepted || change.forwarded;
      const Failure unasked = common_.lineage.byzantine() ? Failure::change_pending : Failure::no_leader;
      const Failure failure = may_happen ? Failure::timed_out : unasked;
      Done done = std::move(change.done);
      it = own_.erase(it);
      done(std::unexpected(failure));
      continue;
    }
    if (!change.accepted && env.now - change.asked_at >= 3 * common_.config.retry_interval)
      change.asked = false;
    ++it;
  }
}

void Changes::on_frame(Env& env, NodeId from, ForwardReconfigure&& frame) {
  const Asker asker{from, frame.id, frame.incarnation};
  // The same request once more, be it repeated by its asker or on its way: what became of the first is what
  // counts.
  const auto same = [&](const auto& asked) { return asked.second == asker; };
  if (std::ranges::any_of(reconfigurations_of_others_, same)) return answer(asker, std::nullopt);
  for (const auto& [earlier, reason] : refusals_) {
    if (frame.final && earlier == asker) return answer(asker, reason);
  }
  const std::uint64_t local = common_.new_id();
  reconfigurations_of_others_.emplace(local, asker);  // first: what changes nothing is in force at once
  const auto refused =
      held_.ask(env, {local, std::move(frame.members), std::move(frame.base)}, frame.unchecked);
  if (refused) reconfigurations_of_others_.erase(local);
  answer(asker, refused ? std::optional(refused->reason) : std::nullopt);
}

void Changes::on_frame(Env& env, NodeId from, const ForwardTransfer& frame) {
  const std::uint64_t local = common_.new_id();
  const Asker asker{from, frame.id, frame.incarnation};
  transfers_of_others_.emplace(local, asker);  // first: what comes of it may be told at once
  const auto refused = runner_.ask(env, local, rl::TransferLeadership{local, frame.to});
  if (refused) transfers_of_others_.erase(local);
  answer(asker, refused ? std::optional(refused->reason) : std::nullopt);
}

void Changes::remember(const Asker& asker, rl::Refusal for_copies) {
  refusals_.emplace_back(asker, for_copies);
  if (refusals_.size() > most_changes) refusals_.pop_front();
}

void Changes::answer(const Asker& asker, std::optional<rl::Refusal> refusal, bool ended) {
  if (refusal && (refusal == rl::Refusal::lost_leadership || final_failure({}, *refusal, ended)))
    remember(asker, *refusal);
  if (!refusal && ended) remember(asker, rl::Refusal::lost_leadership);
  common_.send(asker.node,
               ForwardAnswer{asker.id, !refusal, static_cast<std::uint8_t>(refusal.value_or(rl::Refusal())),
                             common_.leader, asker.incarnation, ended});
}

void Changes::on_frame(const ForwardAnswer& frame) {
  if (frame.incarnation != common_.config.incarnation) return;  // to an earlier start of this node
  answered(frame.id, frame.accepted ? std::nullopt : std::optional(static_cast<rl::Refusal>(frame.refusal)),
           frame.ended);
}

void Changes::close() {
  for (auto& [id, change] : std::exchange(own_, {})) change.done(std::unexpected(Failure::stopping));
}

}  // namespace quorate::replica
