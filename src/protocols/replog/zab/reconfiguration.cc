// Dynamic reconfiguration. A configuration is in force from the moment it is in the history, and goes with
// its entry. While it replaces another, a quorum of each must confirm what is done: promises, synchronisation
// and commitment. When it is committed so, an entry with the new one alone follows, and the old one is over.
//
// In ZooKeeper there is one entry, and who missed its commitment can not know that the old quorum is not
// needed any more; the second one tells.
#include <algorithm>
#include <functional>
#include <utility>

#include "core/codec.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

namespace {

bool ascending(const auto& list, auto projection) {
  return std::ranges::adjacent_find(list, std::ranges::greater_equal{}, projection) == std::ranges::end(list);
}

}  // namespace

bool Zab::valid(const Membership& m) {
  const auto real = [](const Member& member) { return !member.id.none() && member.role <= Role::voter; };
  return std::ranges::find(m.members, Role::voter, &Member::role) != m.members.end() &&
         std::ranges::all_of(m.members, real) && std::ranges::all_of(m.departing, real) &&
         std::ranges::none_of(m.outgoing, &NodeId::none) && ascending(m.members, &Member::id) &&
         ascending(m.outgoing, std::identity{}) && ascending(m.departing, &Member::id);
}

const Membership& Zab::membership_at(Index index) const {
  const auto next = std::ranges::upper_bound(configs_, index, {}, &Config::index);
  return next == configs_.begin() ? next->membership : std::prev(next)->membership;
}

void Zab::ask(Context& c, replicated_log::Reconfigure& request) {
  if (!in_office()) return refuse(c, request.id, leader_ ? Refusal::not_leader : Refusal::no_leader);
  const Config& now = configs_.back();
  if (change_ || transfer_ || now.membership.joint() || now.index > commit_)
    return refuse(c, request.id, Refusal::change_pending);
  Membership next{rebased(std::move(request.members), request.base, now.membership.members), {}, {}};
  std::ranges::sort(next.members, {}, &Member::id);
  if (!valid(next)) return refuse(c, request.id, Refusal::invalid);
  if (!learners_ready(next)) return refuse(c, request.id, Refusal::not_ready);
  // One who chose by other members asks for what is done already; one who knew the same members by other
  // contexts is to see the change it asked for in its log.
  const bool same = request.base.empty() || same_members(request.base, now.membership.members);
  const bool known = request.base.empty() || request.base == now.membership.members;
  if (next == now.membership && (known || !same))
    return c.out.emit(replicated_log::MembershipChanged{now.membership, now.index, true});
  if (!same) return refuse(c, request.id, Refusal::superseded);
  if (next.voters() != voters_) {  // with the same voters every quorum stays one
    next.outgoing = voters_;
    for (const Member& member : now.membership.members) {
      if (std::ranges::find(next.members, member.id, &Member::id) == next.members.end())
        next.departing.push_back(member);
    }
  }
  change_ = request.id;
  lenient_until_ = c.env.now + 10 * settings_.election_timeout;
  append_membership(c, std::move(next));
}

// An observer that is to vote must have most of the history, or the ensemble would wait for it.
bool Zab::learners_ready(const Membership& next) const {
  return std::ranges::all_of(next.members, [&](const Member& member) {
    const Member* before = membership().find(member.id);
    const bool promoted = before != nullptr && before->role == Role::learner && member.role == Role::voter;
    const Learner* l = learner(member.id);
    const Index last = history_.last().index;
    return !promoted || (l != nullptr && l->match.value >= last.value - last.value / 10);
  });
}

void Zab::append_membership(Context& c, Membership next) {
  append_own(c, {Entry{epoch_, history_.last().index.next(), EntryKind::membership, codec::encode(next)}});
  broadcast(c);
  advance(c);
  // Who is its own quorum from now on hears no answer that would confirm the reads under way.
  if (in_office()) confirm_reads(c);
}

void Zab::take_effect(Context& c, Config config) {
  configs_.push_back(std::move(config));
  config_changed(c);
}

void Zab::roll_back_configs(Context& c, Index behind) {
  const auto before = configs_.size();
  while (configs_.size() > 1 && configs_.back().index > behind) configs_.pop_back();
  if (configs_.size() != before) config_changed(c);
}

void Zab::config_changed(Context& c) {
  voters_ = membership().voters();
  if (state_ == ServerState::leading) see_to_members(c);
  const Index index = configs_.back().index;
  c.out.emit(replicated_log::MembershipChanged{membership(), index, index <= commit_});
}

// Members that do not follow are told whom they could. Who is none any more is served a little longer, so
// that it learns of it.
void Zab::see_to_members(Context& c) {
  const Instant now = c.env.now;
  for_each_member([&](NodeId id) {
    const Learner* l = learner(id);
    if (l == nullptr || l->heard + settings_.election_timeout < now) notify(c, id);
  });
  for (Learner& l : learners_) {
    if (phase_ == Phase::discovery || membership().find(l.id) != nullptr) {
      l.leaving.reset();
    } else if (!l.leaving) {
      l.leaving = now + 4 * settings_.election_timeout;
    }
  }
}

void Zab::drop_departed(Instant now) {
  std::erase_if(learners_, [&](const Learner& l) {
    return l.leaving && (now >= *l.leaving || l.committed >= configs_.back().index);
  });
}

void Zab::go_on_with_change(Context& c) {
  const Config& now = configs_.back();
  if (!in_office() || now.index > commit_) return;
  if (now.membership.joint()) return append_membership(c, Membership{now.membership.members, {}, {}});
  change_.reset();
  if (!now.membership.votes(settings_.self)) hand_over(c);
}

}  // namespace quorate::zab
