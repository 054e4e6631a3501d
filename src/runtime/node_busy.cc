// What goes to peers and comes from them, and the word that a node is busy (busy.h).
#include "core/codec.h"
#include "runtime/clock.h"
#include "runtime/node.h"

namespace quorate::runtime {

namespace {

// No keyspace has this name, so 0.1 and 0.2 drop its frames.
KeyspaceId busy_id() {
  static const KeyspaceId id = keyspace_id("/busy");
  return id;
}

}  // namespace

void Node::send(NodeId to, KeyspaceId keyspace, Bytes frame) {
  weigh(frame.size());
  peers_.send(to, keyspace, std::move(frame));
}

void Node::weigh(std::size_t bytes) {
  if (load_.weigh(bytes)) tell_if_busy();
}

// At once: the end of the turn may be too late, and what is sent later waits behind the large frames.
void Node::tell_if_busy() {
  if (const auto time = load_.look(now())) tell_busy_for(*time);
}

void Node::tell_busy_for(Duration time) {
  const Bytes word = codec::encode(time);
  for (const auto& peer : peers_.status()) {
    if (peer.connected) peers_.send(peer.id, busy_id(), word);
  }
  peers_.flush();
}

void Node::note_frame(NodeId from, KeyspaceId keyspace, const Bytes& frame) {
  if (keyspace != busy_id()) return weigh(frame.size());
  if (const auto time = codec::decode<Duration>(frame)) load_.told(from, *time, now());
}

void Node::connection_changed(NodeId peer, bool connected) {
  if (!connected) load_.gone(peer);
}

// A follower waits only for its leader: busy followers must not keep each other from replacing a dead one.
bool Node::excused(NodeId leader, Instant at) const {
  return leader == id() ? load_.anybody(at) : load_.is(leader, at);
}

}  // namespace quorate::runtime
