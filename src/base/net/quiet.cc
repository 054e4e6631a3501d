// Quiet links (Peers::set_quiet): in a mesh of many nodes, a link costs something only while it is used.
//
// Each of the two connections to a peer is judged by itself. Frames mostly go out on the dialled one and come
// in on the other, so what is heard on one says nothing of the other.
#include <utility>

#include "net/peer.h"
#include "net/peers.h"

namespace quorate::net {

void Peers::set_quiet(const std::set<NodeId>& quiet) {
  quiet_ = quiet;
  const auto now = Connection::Clock::now();
  for (auto& [id, peer] : peers_) {
    const bool was = std::exchange(peer->quiet, quiet_.contains(id));
    if (was && !peer->quiet) peer->quiet_until = now;
  }
}

void Peers::check_quiet_peer(Peer& peer, Connection::Clock::time_point now, bool judge_silence) {
  // A member that does not know of its removal speaks.
  if (std::exchange(peer.spoke, false) && peer.in && handler_.removed_from(peer.id) != peer.told)
    welcome(peer);
  if (peer.out && !peer.out_ready && judge_silence &&
      now - peer.out->last_received() > config_.handshake_timeout) {
    const auto slow = peer.out;
    slow->close();
    closed(*slow, "no handshake in time");
  }
  // A peer that has not dialled this node can not ask for pings, and may expect them.
  if (peer.out_ready && !peer.in) peer.out->doubt().raised = true;
  for (const bool dialled : {false, true}) {
    Connection* connection = !dialled ? peer.in.get() : peer.out_ready ? peer.out.get() : nullptr;
    if (connection == nullptr || !connection->doubt().raised) continue;
    if (judge_silence && now - connection->doubt().asked.value_or(now) > config_.dead_after) {
      const auto silent = connection->shared_from_this();
      silent->close();
      closed(*silent, "silent for too long");
    } else {
      ping_quietly(peer, *connection, now);
    }
  }
}

void Peers::ping_quietly(Peer& peer, Connection& connection, Connection::Clock::time_point now) {
  connection.doubt() = {.raised = true, .asked = connection.doubt().asked.value_or(now)};
  peer.pinged = now;
  connection.send_control(Ping{.number = ++peer.ping, .quiet = true});
}

void Peers::on_ping(Connection& connection, Peer& peer, const Ping& ping) {
  connection.send_control(Pong{ping.number});
  if (ping.quiet) {
    connection.shrink();  // it may be the last frame for long
  } else if (peer.quiet && peer.out_ready) {
    ping_quietly(peer, *peer.out, Connection::Clock::now());  // the peer would close that one as silent
  }
}

// Two processes with one id: the silence of the first does not show that it has ended. So it is asked, and
// the second comes again. If the first answers, objection() refuses the second.
bool Peers::asks_predecessor(const Hello& hello) {
  const auto known = peers_.find(hello.from);
  if (known == peers_.end()) return false;
  Peer& peer = *known->second;
  if (!peer.quiet || !peer.in || peer.instance == hello.instance) return false;
  const auto now = Connection::Clock::now();
  if (!peer.in->doubt().asked) ping_quietly(peer, *peer.in, now);
  return now - peer.in->doubt().asked.value_or(now) < 2 * config_.ping_interval;
}

}  // namespace quorate::net
