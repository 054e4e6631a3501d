#include "cluster/sleep.h"

#include <algorithm>
#include <utility>

namespace quorate::cluster {

void Sleep::tend() {
  if (!unanswered_.empty()) return;
  Duration patience = Duration::max();
  for (const auto& [serial, keyspace] : site_->open) {
    if (keyspace->asleep() || keyspace->leader() != keyspace->self()) continue;
    const KeyspaceRow* row = site_->atlas.keyspace(serial);
    if (row != nullptr && lull(*row, *keyspace))
      patience = std::min(patience, keyspace->settings().election_timeout / 3);
  }
  if (unanswered_.empty()) return;
  answers_due_ = site_->now() + patience + site_->round_trip * 5 / 4;
  set_timer();
}

bool Sleep::lull(const KeyspaceRow& row, node::Keyspace& keyspace) {
  if (!keyspace.drowsy(site_->config.sleep_after) || row.moving() || !row.next_protocol.empty()) return false;
  const Atlas& atlas = site_->atlas;
  const auto status = keyspace.status();
  const auto& members = status.membership.members;
  std::set<NodeId> followers;
  for (const Member& member : members) {
    if (!atlas.is_seat(member.id) || member.role != Role::voter) return false;
    if (member.id != status.self && !pulse_->dead(atlas.node_of(member.id))) followers.insert(member.id);
  }
  if (status.membership.joint() || 2 * (followers.size() + 1) <= members.size()) return false;
  keyspace.sleep();
  for (const NodeId follower : followers)
    site_->send(atlas.node_of(follower), Lull{status.self, follower, status.epoch, status.applied});
  if (!followers.empty()) unanswered_[status.self] = std::move(followers);
  return true;
}

void Sleep::set_timer() {
  const Instant due = std::min(unanswered_.empty() ? Instant::max() : answers_due_,
                               calling_.empty() ? Instant::max() : calls_due_);
  if (due != Instant::max()) site_->set_timer(Timer::lull, std::max(due - site_->now(), Duration()));
}

void Sleep::timer() {
  const Instant now = site_->now();
  if (now >= answers_due_) {
    for (const auto& [seat, followers] : std::exchange(unanswered_, {})) wake(seat);
  }
  if (now >= calls_due_) {
    calls_due_ = now + site_->atlas.head().heartbeat;
    std::erase_if(calling_, [&](const auto& each) {
      const node::Keyspace* keyspace = site_->replica_at(each.first);
      if (keyspace == nullptr || keyspace->asleep() || now > each.second) return true;
      call_leader(*keyspace);
      return false;
    });
  }
  set_timer();
}

// Its heartbeat is due at once: a follower may have little patience left.
void Sleep::wake(NodeId leaders_seat) {
  if (node::Keyspace* keyspace = site_->replica_at(leaders_seat)) keyspace->wake(Duration());
}

// Half the time, because the follower heard of the last entry later than its leader.
void Sleep::on(const Lull& lull) {
  node::Keyspace* keyspace = site_->replica_at(lull.to);
  if (keyspace == nullptr) return;
  const bool agrees = keyspace->leader() == lull.from && keyspace->epoch() == lull.epoch &&
                      keyspace->replica().applied() == lull.applied &&
                      (keyspace->asleep() || keyspace->drowsy(site_->config.sleep_after / 2));
  if (agrees && !keyspace->asleep()) keyspace->sleep();
  site_->send(site_->atlas.node_of(lull.from), Lulled{lull.to, lull.from, agrees});
}

void Sleep::on(const Lulled& lulled) {
  if (!lulled.asleep) return wake(lulled.to);
  const auto waits = unanswered_.find(lulled.to);
  if (waits == unanswered_.end()) return;
  waits->second.erase(lulled.from);
  if (waits->second.empty()) unanswered_.erase(waits);
}

// A follower that is awake expects heartbeats.
void Sleep::woke(const node::Keyspace& keyspace) { call_leader(keyspace); }

void Sleep::call_leader(const node::Keyspace& follower) {
  if (follower.leader() == follower.self()) return;
  site_->send(site_->atlas.node_of(follower.leader()), Lulled{follower.self(), follower.leader(), false});
}

// Its timers are due at once. Protocols take that for a standstill, and give the leader one more time-out.
// The link may be down for a part of that time only, so the follower calls again and again.
void Sleep::doubt(NodeId node) {
  const bool idle = calling_.empty();
  for (const auto& [serial, keyspace] : site_->open) {
    if (!keyspace->asleep() || site_->atlas.node_of(keyspace->leader()) != node) continue;
    keyspace->wake(2 * keyspace->settings().heartbeat);
    calling_[keyspace->self()] = site_->now() + keyspace->settings().election_timeout;
  }
  if (!idle || calling_.empty()) return;
  calls_due_ = site_->now() + site_->atlas.head().heartbeat;
  set_timer();
}

void Sleep::returned(NodeId node) {
  doubt(node);
  for (const auto& [serial, keyspace] : site_->open) {
    const KeyspaceRow* row = site_->atlas.keyspace(serial);
    if (keyspace->leader() == keyspace->self() && row != nullptr &&
        site_->atlas.seat_at(*row, node) != nullptr)
      keyspace->wake();
  }
}

}  // namespace quorate::cluster
