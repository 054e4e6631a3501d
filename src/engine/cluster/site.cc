#include "cluster/site.h"

#include <utility>

#include "core/codec.h"
#include "core/id_text.h"

namespace quorate::cluster {

void Site::send(NodeId to, Body body) const {
  if (to.none() || to == self()) return;
  node.send(to, id, codec::encode(Envelope{atlas.head().pool, atlas.version(), std::move(body)}));
}

void Site::set_timer(Timer timer, Duration in) const {
  node.io().set_timer(id, TimerId(static_cast<std::uint64_t>(timer)), now() + in);
}

void Site::settle_soon() {
  if (!std::exchange(settles_soon, true)) set_timer(Timer::settle, {});
}

std::string Site::name_of(NodeId of) const {
  const NodeRow* row = atlas.node(of);
  return row == nullptr || row->machine.name.empty() ? to_hex(of) : row->machine.name;
}

node::Keyspace* Site::replica(Serial serial) const {
  const auto found = open.find(serial);
  return found == open.end() ? nullptr : found->second;
}

node::Keyspace* Site::replica_at(NodeId seat) const {
  const KeyspaceId group(seat.value);
  return atlas.is_seat(seat) && serials.contains(group) ? node.find(group) : nullptr;
}

const KeyspaceRow* Site::row_of(const node::Keyspace& keyspace) const {
  const auto serial = serials.find(keyspace.id());
  return serial == serials.end() ? nullptr : atlas.keyspace(serial->second);
}

}  // namespace quorate::cluster
