// Who is there: the handshake of a connection, as the one who accepts it and as the one who dialled.
#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/beginning.h"
#include "core/id_text.h"
#include "net/about.h"
#include "net/login_target.h"
#include "net/peer.h"
#include "net/peers.h"

namespace quorate::net {

std::optional<Refuse> Peers::objection(const Hello& hello) const {
  const auto refuse = [](Refusal reason, std::string words) { return Refuse{reason, std::move(words)}; };
  if (hello.version != protocol_version) {
    return refuse(Refusal::version, "this node speaks peer protocol version " +
                                        std::to_string(protocol_version) + ", the other " +
                                        std::to_string(hello.version));
  }
  if (began_differently(hello.cluster, config_.cluster)) {
    return refuse(Refusal::cluster,
                  "nodes " + to_hex(config_.self) + " and " + to_hex(hello.from) +
                      " began from different states: they were not restored from the same snapshot. If a "
                      "majority serves the right data, remove the other member and add it again, empty. Else "
                      "restore all members from one file");
  }
  if (hello.cluster != config_.cluster) {
    return refuse(Refusal::cluster, "cluster id " + to_hex(hello.cluster) + " instead of this node's " +
                                        to_hex(config_.cluster) + " (another token or initial cluster?)");
  }
  if (hello.to != config_.self) {
    return refuse(Refusal::wrong_node, "this is node " + to_hex(config_.self) + ", not node " +
                                           to_hex(hello.to) + " (a wrong address in the list of peers?)");
  }
  if (hello.from == config_.self || hello.from.none()) {
    return refuse(Refusal::duplicate, "node id " + to_hex(hello.from) + " is this node's own");
  }
  if (auto wrong = handler_.misfit(hello.from, hello.hosted))
    return refuse(Refusal::misfit, *std::move(wrong));
  const auto known = peers_.find(hello.from);
  const bool expected = known != peers_.end() && (known->second->wanted || known->second->in);
  const auto is_guest = [](const auto& each) { return !each.second->wanted && each.second->in; };
  if (!expected && static_cast<std::size_t>(std::ranges::count_if(peers_, is_guest)) >= config_.max_guests) {
    return refuse(Refusal::busy, "node " + to_hex(hello.from) +
                                     " is not a known member, and too many unknown nodes are connected");
  }
  if (known != peers_.end() && known->second->in && known->second->instance != hello.instance &&
      Connection::Clock::now() - known->second->in->last_received() < 2 * config_.ping_interval) {
    return refuse(Refusal::duplicate, "node id " + to_hex(hello.from) + " is in use by another process at " +
                                          known->second->in->remote());
  }
  return std::nullopt;
}

// By a command of its, or because there was a connection; who makes one knew already who it is.
bool Peers::took_part(NodeId id) const {
  const auto peer = peers_.find(id);
  return handler_.has_started(id) || (peer != peers_.end() && peer->second->wanted && peer->second->met);
}

Control Peers::invitation(const Hello& hello) const {
  const auto* source = dynamic_cast<const AboutSource*>(&handler_);
  if (source != nullptr && hello.question == about_question)
    return Invite{
        .cluster = config_.cluster, .you = config_.self, .answer = codec::encode(source->about()).str()};
  if (answer_ && !hello.question.empty()) return Invite{.answer = answer_(hello.question)};
  Invite invite{.cluster = config_.cluster, .you = {}, .members = handler_.members()};
  if (took_part(hello.claims)) {  // wherever it is reached now
    invite.you = hello.claims;
    invite.started = true;
    return invite;
  }
  for (const auto& member : invite.members) {
    if (member.id == invite.you || !share_an_url(member.peer_urls, hello.peer_urls)) continue;
    if (!invite.you.none()) {
      return Refuse{Refusal::not_member,
                    "keyspaces have the nodes " + to_hex(invite.you) + " and " + to_hex(member.id) +
                        " at these peer URLs; remove the obsolete member (quorate member remove)"};
    }
    invite.you = member.id;
  }
  if (invite.you.none()) {
    return Refuse{Refusal::not_member,
                  "no member has these peer URLs yet; add it first (quorate member add; on a chain, "
                  "node.peers of every node). "
                  "If a pool chooses the members, start this node with `quorate serve --join` instead"};
  }
  invite.started = took_part(invite.you);
  return invite;
}

void Peers::on_hello(Connection& connection, const Hello& hello) {
  if (hello.cluster.none() && hello.from.none() && hello.version == protocol_version) {
    asker_ = visitor_at(connection, NodeId());
    return dismiss(connection, invitation(hello));
  }
  if (config_.cluster.none()) {
    // The handler learns that a cluster counts on this node, and so must not begin another.
    if (number_in(hello.to) == number_in(config_.self)) handler_.met(hello.from, hello.hosted);
    return dismiss(connection, Refuse{Refusal::busy, "it waits to become a member"});
  }
  if (auto refused = objection(hello)) {
    warn(connection, "refused", refused->words);
    return dismiss(connection, *refused);
  }
  if (challenged(connection, hello)) return;
  auto stranger = wrong_certificate(connection, hello);
  if (auto wrong =
          stranger ? std::nullopt : handler_.wrong_key(hello.from, connection.handshake().key, false))
    stranger = Refuse{Refusal::key, *std::move(wrong)};
  if (stranger) {
    warn(connection, "refused", stranger->words);
    dismiss(connection, *stranger);
    if (const auto known = peers_.find(hello.from); known != peers_.end()) dial_peer(*known->second);
    return;
  }
  if (asks_predecessor(hello)) {
    return dismiss(connection,
                   Refuse{Refusal::busy, "it checks whether an earlier process of this node still runs"});
  }
  auto introduced = strangers_.extract(&connection);
  Peer& peer = peer_at(hello.from);
  if (!peer.wanted && !peer.in) {
    spdlog::info("peer {:x}: not (yet) a member as far as this node knows; answering it", hello.from.value);
  }
  forget(peer.in);
  peer.in = introduced.mapped();
  peer.instance = hello.instance;
  peer.met = true;
  handler_.met(peer.id, hello.hosted);
  owners_.emplace(&connection, peer.id);
  connection.establish(config_.max_frame_bytes, peer.traffic);
  welcome(peer);
  note_connected(peer);
  if (peer.quiet) {
    peer.backoff = config_.first_retry;                   // also if an attempt is under way, and fails
    if (peer.out_ready) peer.out->doubt().raised = true;  // it may lead to an earlier process
  }
  if (peer.wanted && !peer.out && !peer.dialling) {  // it is there: no need to wait for the next attempt
    peer.backoff = config_.first_retry;
    peer.retry.cancel();
    dial_peer(peer);
  }
}

void Peers::welcome(Peer& peer) {
  peer.told = handler_.removed_from(peer.id);
  peer.in->send_control(Welcome{.cluster = config_.cluster,
                                .from = config_.self,
                                .instance = config_.instance,
                                .removed_from = peer.told,
                                .hosted = handler_.hosted()});
}

void Peers::on_welcome(Connection& connection, Peer& peer, const Welcome& welcome) {
  std::string wrong;
  if (welcome.version != protocol_version) {
    wrong = "it speaks peer protocol version " + std::to_string(welcome.version);
  } else if (welcome.cluster != config_.cluster) {
    wrong = "it belongs to cluster " + to_hex(welcome.cluster) + ", not " + to_hex(config_.cluster);
  } else if (welcome.from != peer.id) {
    wrong = "it is node " + to_hex(welcome.from);
  } else if (auto misfit = handler_.misfit(peer.id, welcome.hosted)) {
    wrong = *std::move(misfit);
  } else if (auto key = unwelcome(connection, peer.id, true)) {
    wrong = *std::move(key);
  }
  if (!wrong.empty()) return hang_up(connection, wrong);
  peer.out_ready = true;
  peer.met = true;
  handler_.met(peer.id, welcome.hosted);
  peer.backoff = config_.first_retry;
  peer.last_reason.clear();
  connection.establish(config_.max_frame_bytes, peer.traffic);
  note_connected(peer);
  if (!welcome.removed_from.empty()) handler_.told_removed(peer.id, welcome.removed_from);
}

void Peers::dismiss(Connection& connection, const Control& answer) {
  auto stranger = strangers_.extract(&connection);
  connection.send_control(answer);
  if (stranger) part(std::move(stranger.mapped()));
}

}  // namespace quorate::net
