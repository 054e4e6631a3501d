// Fast leader election. Who looks for a leader tells all others whom it votes for: of those that stand, the
// one with the most recent history, then with the greatest id. It changes its vote, and tells so, as soon as
// it hears of a better one. Who has the votes of a quorum leads, after a short wait for better ones.
//
// An election only finds somebody who is likely to succeed. That nothing committed is lost, and that an epoch
// has one leader, is up to discovery.
//
// Beyond ZooKeeper: who does not reach a quorum, both ways, does not stand, however recent its history. So
// where links are cut in part the one node leads that can, and takes the history over from a follower. A vote
// holds as long as it is repeated, so elections need no rounds.
#include <algorithm>
#include <utility>

#include "replog/zab/zab.h"

namespace quorate::zab {

void Zab::look(Context& c) {
  state_ = ServerState::looking;
  follows_ = NodeId();
  in_step_ = false;
  vote_ = NodeId();
  agreed_since_.reset();
  set_leader(c, NodeId(), accepted_.epoch);
  canvass(c);
}

void Zab::follow(Context& c, NodeId leader, Epoch in_office) {
  state_ = ServerState::following;
  follows_ = leader;
  joined_ = in_office;
  in_step_ = false;
  vote_ = NodeId();
  leader_heard_ = c.env.now;
  waited_again_ = false;
  set_leader(c, NodeId(), accepted_.epoch);
  flush(c);
  send(c, leader, FollowerInfo{accepted_.epoch, accepted_.leader}, accepted_ticket_);
  timer_due_ = c.env.now + settings_.election_timeout;
  c.out.set_timer(election_timer, timer_due_);
}

void Zab::election_due(Context& c) {
  if (state_ == ServerState::leading) return;
  if (state_ == ServerState::looking) return canvass(c);
  // Hearing from the leader, the common case, costs no effect: the timer is moved when it fires.
  Instant due = leader_heard_ + settings_.election_timeout;
  if (c.env.now >= due && excuse_.covers(leader_heard_, c.env.now)) {
    due = c.env.now + settings_.election_timeout;
  } else if (c.env.now >= due) {
    // Who stood still has not listened. Others may have stood still with it, the leader among them (a machine
    // that was paused): once, silence counts from now on.
    const bool stood_still = c.env.now - timer_due_ > settings_.heartbeat;
    if (!stood_still || std::exchange(waited_again_, true)) return look(c);
    leader_heard_ = c.env.now;
    due = c.env.now + settings_.election_timeout;
  }
  timer_due_ = due;
  c.out.set_timer(election_timer, due);
}

// Again and again, as long as there is no leader: messages may be lost, and who was bound is free in the end.
void Zab::canvass(Context& c) {
  if (membership().members.empty()) return;  // it joins, and will hear from a leader
  const Instant again = c.env.now + settings_.heartbeat;
  c.out.set_timer(election_timer, bound(c.env.now) ? std::min(again, bound_until_) : again);
  notify_all(c);
  choose(c);
}

void Zab::notify(Context& c, NodeId to) const {
  const bool leads = state_ == ServerState::leading;
  const NodeId leader = leads ? settings_.self : state_ == ServerState::following ? follows_ : vote_;
  const Credential own = credential();
  const Notification m{state_,
                       leader,
                       own.peer_epoch,
                       own.zxid,
                       stands(c.env.now),
                       heard(to, c.env.now) != nullptr,
                       in_office() ? epoch_ : Epoch()};
  c.out.send(to, Message(m));
}

void Zab::notify_all(Context& c) const {
  for_each_member([&](NodeId id) { notify(c, id); });
}

Zab::Credential Zab::credential() const {
  // An entry of an epoch follows all that its leader began with.
  return {std::max(current_epoch_, history_.last().epoch), history_.last()};
}

const Notification* Zab::heard(NodeId from, Instant now) const {
  const auto found = electors_.find(from);
  const bool lately = found != electors_.end() && now - found->second.at <= settings_.election_timeout;
  return lately ? &found->second.said : nullptr;
}

bool Zab::reaches_quorum(Instant now) const {
  return has_quorum([&](NodeId id) {
    const auto* other = heard(id, now);
    return id == settings_.self || (other != nullptr && other->hears_you);
  });
}

// Not who is no voter as far as it knows, nor who could not make a promise durable or lacks what it once
// acknowledged.
bool Zab::may_lead(Instant now) const {
  return membership().votes(settings_.self) && !restoring_ && !lost_ && !disk_stalled(now);
}

bool Zab::stands(Instant now) const {
  return state_ == ServerState::looking && !bound(now) && may_lead(now) && reaches_quorum(now);
}

// The best of those that stand, be they members as far as this node knows or not: it may have missed a
// change.
Zab::Candidate Zab::best_candidate(Instant now) const {
  Candidate best;
  if (stands(now)) best = {credential(), settings_.self};
  if (bound(now) || lost_) return best;
  for (const auto& [id, elector] : electors_) {
    const auto* other = heard(id, now);
    if (other == nullptr || !other->stands || !other->hears_you) continue;
    best = std::max(best, {Credential{other->peer_epoch, other->zxid}, id});
  }
  return best;
}

void Zab::choose(Context& c) {
  const Instant now = c.env.now;
  const bool standing = stands(now);
  const NodeId vote = best_candidate(now).id;
  if (vote != vote_ || standing != stood_) {
    vote_ = vote;
    stood_ = standing;
    agreed_since_.reset();
    notify_all(c);
  }
  if (vote_ != settings_.self) return;
  const auto votes_for_it = [&](NodeId id) {
    const auto* other = heard(id, now);
    return id == settings_.self || (other != nullptr && other->leader == settings_.self);
  };
  if (!has_quorum(votes_for_it)) return agreed_since_.reset();
  if (!agreed_since_) agreed_since_ = now;
  // To wait for better votes only saves a second attempt. Far apart, it would cost about as much as one.
  const bool advised = settings_.lease != Duration();
  const Instant wait =
      *agreed_since_ + (advised ? std::min(settings_.round_trip, settings_.heartbeat) : settings_.round_trip);
  if (now >= wait || std::ranges::all_of(voters_, votes_for_it)) return lead(c);
  c.out.set_timer(election_timer, wait);
}

void Zab::on(Context& c, NodeId from, const Notification& m) {
  constexpr std::size_t most_electors = 64;
  if (m.state > ServerState::leading || !plausible(m.peer_epoch) || m.zxid.epoch > m.peer_epoch) return;
  if (electors_.size() >= most_electors && !electors_.contains(from)) {
    std::erase_if(electors_, [&](const auto& each) { return heard(each.first, c.env.now) == nullptr; });
    if (electors_.size() >= most_electors) return;
  }
  Elector& elector = electors_[from];
  elector.said = m;
  elector.at = c.env.now;
  if (m.state == ServerState::leading) return hear_of_leader(c, from, m);
  if (state_ != ServerState::looking) {
    if (m.state == ServerState::looking) notify(c, from);
    return;
  }
  // Who stands needs to hear this node all the time. If it is no member as far as this one knows, it does so
  // by answers alone.
  const bool only_here = m.stands && membership().find(from) == nullptr &&
                         c.env.now >= elector.answered + settings_.heartbeat / 2;
  if (!m.hears_you || only_here) {
    elector.answered = c.env.now;
    notify(c, from);
  }
  choose(c);
}

void Zab::hear_of_leader(Context& c, NodeId from, const Notification& m) {
  const bool office = !m.epoch.none();
  if (state_ == ServerState::following && from == follows_) {
    leader_heard_ = c.env.now;
    if (!office && leader_ == from) return follow(c, from);  // it was elected once more
    return send(c, from, FollowerInfo{accepted_.epoch, accepted_.leader}, accepted_ticket_);
  }
  // Who was elected does not stand any more, and may need this node, whomever that one voted for. It follows
  // unless there is somebody better. Where two were elected at once, the lesser one gives way.
  const Candidate elected{{m.peer_epoch, m.zxid}, from};
  if (state_ == ServerState::looking) {
    const bool free = !bound(c.env.now) && !lost_;
    if (office || (free && elected >= best_candidate(c.env.now))) follow(c, from, m.epoch);
    return;
  }
  const bool gives_way = state_ == ServerState::leading && epoch_.none() && !office &&
                         elected > Candidate{credential(), settings_.self};
  if (!gives_way && !(office && m.epoch > accepted_.epoch)) return;
  if (state_ == ServerState::leading) leave_office(c, NodeId());
  follow(c, from, m.epoch);
}

}  // namespace quorate::zab
