// Changes of members by a stopping command (Lamport, Malkhi, Zhou, Reconfiguring a State Machine, 2010,
// §2.2): the membership decided in a slot is the last thing that its configuration decides, and the next slot
// is the first of the new one. So the members in force at a slot are those of the last change in front of it,
// which a snapshot tells, too. The leader goes on in the same ballot once enough of the new acceptors have
// promised it; those of the old configuration that stay already have.
#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/multi_paxos.h"

namespace quorate::multi_paxos {

namespace {

bool voter_leaves(const Membership& before, const Membership& after) {
  return std::ranges::any_of(before.members, [&](const Member& member) {
    return member.role == Role::voter && after.find(member.id) == nullptr;
  });
}

}  // namespace

const Membership& MultiPaxos::membership_at(Index index) const {
  const auto behind = std::ranges::upper_bound(configurations_, index, {}, &Configuration::index);
  return behind == configurations_.begin() ? behind->membership : std::prev(behind)->membership;
}

void MultiPaxos::ask(Context& c, replicated_log::Reconfigure& request) {
  if (leader_ != settings_.self) return refuse(c, request.id, not_here());
  if (change_ || transfer_ || stop_ > acceptor_.decided())
    return refuse(c, request.id, Refusal::change_pending);
  const bool taken_up = taken_up_ >= configurations_.back().index;  // the change before this one
  if (!all_proposed() || !taken_up) return refuse(c, request.id, Refusal::busy);
  const Membership& now = membership();
  Membership next{rebased(std::move(request.members), request.base, now.members), {}, {}};
  std::ranges::sort(next.members, {}, &Member::id);
  if (!valid(next)) return refuse(c, request.id, Refusal::invalid);
  if (!learners_ready(next)) return refuse(c, request.id, Refusal::not_ready);
  // One who chose by other members asks for what is done already; one who knew the same members by other
  // contexts is to see the change it asked for in its log.
  const bool same = request.base.empty() || same_members(request.base, now.members);
  const bool known = request.base.empty() || request.base == now.members;
  if (next.members == now.members && (known || !same))
    return c.out.emit(replicated_log::MembershipChanged{now, configurations_.back().index, true});
  if (!same) return refuse(c, request.id, Refusal::superseded);
  if (!could_prepare(next, c.env.now)) return refuse(c, request.id, Refusal::unhealthy);
  if (!could_take_up(next, c.env.now)) return refuse(c, request.id, Refusal::unhealthy);
  change_ = request.id;
  const Change change{std::move(next.members), {}, {}, now.members, configurations_.back().index};
  queue_.push_back({request.id, EntryKind::membership, codec::encode(change)});
  pump(c);
}

// The host sees to it that a majority of the future voters answers. With a small `accept_quorum` phase 1
// needs more, and without them nothing is decided any more, not even the undoing of this change.
// A promise outlives its giver, so dead voters can still be removed.
bool MultiPaxos::could_prepare(const Membership& next, Instant now) const {
  const auto voters = next.voters();
  const std::size_t needed = Quorums::of(voters.size(), options_.accept_quorum, smallest_quorum_).phase1;
  if (needed == quorum::majority(voters.size()) || voters == voters_) return true;
  const bool stays = next.votes(settings_.self);  // a successor needs new promises
  const auto answering = std::ranges::count_if(voters, [&](NodeId id) {
    const Peer* peer = find(id);
    return id == settings_.self || (stays && promisers_.contains(id)) ||
           (peer != nullptr && !peer->executed.none() && peer->heard + settings_.election_timeout >= now);
  });
  return std::cmp_greater_equal(answering, needed);
}

// A small `accept_quorum` serves without a majority. A removal would stop that until take_up().
bool MultiPaxos::could_take_up(const Membership& next, Instant now) const {
  const auto voters = next.voters();
  const std::size_t majority = quorum::majority(voters.size());
  if (Quorums::of(voters.size(), options_.accept_quorum).phase2 == majority) return true;
  if (!voter_leaves(membership(), next)) return true;
  const auto answering = std::ranges::count_if(voters, [&](NodeId id) {
    const Peer* peer = find(id);
    return id == settings_.self || (peer != nullptr && peer->heard + settings_.election_timeout >= now);
  });
  return std::cmp_greater_equal(answering, majority);
}

// A voter that lacks much of the log would keep the cluster waiting as soon as its vote is needed. Where the
// line is drawn, at nine tenths of the leader's log, is etcd's choice.
bool MultiPaxos::learners_ready(const Membership& next) const {
  return std::ranges::all_of(next.members, [&](const Member& member) {
    const Member* before = membership().find(member.id);
    const bool promoted = before != nullptr && before->role == Role::learner && member.role == Role::voter;
    const Peer* peer = promoted ? find(member.id) : nullptr;
    const std::uint64_t decided = acceptor_.decided().value;
    return peer == nullptr || peer->executed.value + std::max<std::uint64_t>(decided / 10, 64) >= decided;
  });
}

// A change was proposed or accepted: hosts are to know the new members before they are needed.
void MultiPaxos::notice_stop(Context& c, const std::vector<Entry>& values) {
  const auto stop = std::ranges::find(values, EntryKind::membership, &Entry::kind);
  if (stop == values.end() || stop->index <= acceptor_.decided()) return;
  auto coming = codec::decode<Membership>(stop->payload);
  if (coming && !is_void(*stop)) tell_coming(c, stop->index, std::move(*coming));
}

void MultiPaxos::tell_coming(Context& c, Index slot, Membership coming) {
  for (const auto& member : membership().members) {
    const bool stays = std::ranges::find(coming.members, member.id, &Member::id) != coming.members.end();
    if (!stays) coming.departing.push_back(member);
  }
  if (stop_told_ && stop_told_->index == slot && stop_told_->membership == coming) return;
  stop_told_ = Configuration{slot, std::move(coming)};
  c.out.emit(replicated_log::MembershipChanged{stop_told_->membership, slot, false});
}

// A host knows only what it was told last. So a change that is still open is told again, unless it is void by
// now.
void MultiPaxos::tell_in_force(Context& c) {
  c.out.emit(replicated_log::MembershipChanged{membership(), configurations_.back().index, true});
  const auto open = std::exchange(stop_told_, std::nullopt);
  if (const Vote* vote = open ? acceptor_.vote(open->index) : nullptr) notice_stop(c, {vote->value});
}

// Whether this change replaces others than those in force.
bool MultiPaxos::is_void(const Entry& change) const {
  const auto decoded = codec::decode<Change>(change.payload);
  return decoded && decoded->void_where(membership().members, configurations_.back().index);
}

void MultiPaxos::take_effect(Context& c, Configuration next) {
  // A node may learn a change without accepting it. It must reach the new members while it awaits take_up().
  const bool took_part = phase_ == Phase::leading || membership().find(settings_.self) != nullptr;
  const bool leaves = took_part && next.membership.find(settings_.self) == nullptr;
  if (leaves || voter_leaves(membership(), next.membership)) tell_coming(c, next.index, next.membership);
  if (stop_told_ && stop_told_->index <= next.index) stop_told_.reset();
  acceptor_.note_decided(next.index);
  next.noted = flush(c);
  configurations_.push_back(std::move(next));
  use_configuration();
  const bool votes = std::ranges::binary_search(voters_, settings_.self);
  if (phase_ == Phase::preparing && !votes) return stand_down(c, NodeId());
  if (phase_ != Phase::leading) return;
  change_.reset();
  rebuild_peers(c.env.now);
  // What a quorum of the old configuration would confirm says nothing of what the new one decides.
  rounds_.confirm_anew();
  ask_for_promises(c);
  take_up(c);
}

// Those that leave are needed until the members in force have, at a majority, all that was decided before
// them. So long the leader goes on, member or not: a proposer need not be an acceptor.
void MultiPaxos::take_up(Context& c) {
  const Index change = configurations_.back().index;
  if (phase_ != Phase::leading || taken_up_ >= change) return;
  const Index held = quorum::agreed(voters_, Index(), [&](NodeId id) {
    if (id == settings_.self) return kept();
    const Peer* peer = find(id);
    return peer == nullptr ? Index() : peer->executed;
  });
  if (held < change) return;
  taken_up_ = change;
  heartbeat(c);  // to those that leave, too
  std::erase_if(peers_, [&](const Peer& peer) { return membership().find(peer.id) == nullptr; });
  emit_committed(c);
  if (!std::ranges::binary_search(voters_, settings_.self)) hand_over(c);
}

// Whether the latest change must not be executed yet. A host that applies a removal dismisses that member for
// good, and so does every host that is brought its state. So nobody executes the removal of a voter before
// take_up(), and no learner its own.
bool MultiPaxos::awaits_take_up() const {
  const Configuration& last = configurations_.back();
  if (last.index <= taken_up_) return false;
  if (last.membership.find(settings_.self) == nullptr) return true;
  return last.index > executed_ && voter_leaves(membership_at(last.index.prev()), last.membership);
}

void MultiPaxos::use_configuration() {
  voters_ = membership().voters();
  quorums_ = Quorums::of(voters_.size(), options_.accept_quorum, smallest_quorum_);
}

void MultiPaxos::rebuild_peers(Instant now) {
  for (const auto& member : membership().members) {
    if (member.id == settings_.self || find(member.id) != nullptr) continue;
    const auto at = std::ranges::upper_bound(peers_, member.id, {}, &Peer::id);
    peers_.insert(at, Peer(member.id, acceptor_.decided().next(), now));
  }
}

}  // namespace quorate::multi_paxos
