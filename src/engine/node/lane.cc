#include "node/lane.h"

#include <algorithm>

#include "core/codec.h"
#include "node/node.h"

namespace quorate::node {

KeyspaceId busy_channel() {
  static const KeyspaceId id = keyspace_id("/busy");
  return id;
}

void Lane::begin_turn() {
  if (const auto rest = load_.next_turn(io_->env().now)) announce(*rest);
}

bool Lane::turn() {
  for (const KeyspaceId id : std::exchange(stirred_, {})) {
    if (Keyspace* keyspace = node_->find(id); keyspace != nullptr && keyspace->turn()) stirred_.push_back(id);
  }
  return !stirred_.empty();
}

void Lane::send(NodeId to, KeyspaceId group, Bytes frame) {
  weigh(frame.size());
  io_->send(to, group, std::move(frame));
}

void Lane::persist(KeyspaceId group, Ticket ticket, std::vector<Write> writes) {
  const std::size_t bytes = entry_bytes(writes);
  io_->append(group, ticket, std::move(writes));
  node_->logged(bytes);
  weigh(bytes);
}

void Lane::weigh(std::size_t bytes) {
  if (load_.weigh(bytes)) tell_if_busy();
}

// At once: the end of the turn may be too late, and what is sent later waits behind the large frames.
void Lane::tell_if_busy() {
  if (const auto time = load_.look(io_->env().now)) announce(*time);
}

// Peers keep one time for the whole node, so no lane may shorten what another has told.
void Lane::announce(Duration busy_for) {
  const Instant now = io_->env().now;
  busy_until_ = now + busy_for;
  io_->announce(busy_channel(), codec::encode(std::max(now + busy_for, others_busy_until()) - now));
}

Instant Lane::others_busy_until() const {
  Instant until = Instant::min();
  for (const Lane* lane : node_->lanes().all()) {
    if (lane != this) until = std::max(until, lane->busy_until_.load());
  }
  return until;
}

// A follower waits only for its leader: busy followers must not keep each other from replacing a dead one.
bool Lane::excused(NodeId leader, Instant at) const {
  return leader == node_->id() ? load_.anybody(at) || at < others_busy_until() : load_.is(leader, at);
}

Lane& Lanes::emptiest() {
  Lane& found = **std::ranges::min_element(all_, {}, &Lane::keyspaces_);
  if (found.keyspaces_ == 0 || crew_ == nullptr || all_.size() >= crew_->most_lanes()) return found;
  gather();
  Lane& fresh = *all_.emplace_back(&crew_->open_lane());
  home_.crew_ = fresh.crew_ = crew_;
  return fresh;
}

void Lanes::peer_is_busy(NodeId peer, Duration time) {
  const Instant now = home_.io().env().now;
  for (Lane* lane : all_) lane->run([lane, peer, time, now] { lane->load_.told(peer, time, now); });
}

void Lanes::peer_is_gone(NodeId peer) {
  for (Lane* lane : all_) {
    lane->run([lane, peer] {
      lane->load_.gone(peer);
      for (const KeyspaceId id : lane->adapting_) {
        if (Keyspace* keyspace = lane->node_->find(id)) keyspace->link_lost(peer);
      }
    });
  }
}

}  // namespace quorate::node
