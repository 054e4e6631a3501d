// Each end of a connection proves which key it holds, by signing a number that the other end has drawn:
//
//   Hello (nonce)  ->      <-  Challenge (nonce, proof)       Proof  ->      <-  Welcome or Refuse
//
// A signature names both ends and who dialled, so a member can not pass on what another signed for it.
// Release 0.1 draws no number, and is welcomed without a key. Whose key is right is for the handler to say.
#include <utility>

#include "core/codec.h"
#include "net/peer.h"
#include "net/peers.h"

namespace quorate::net {
namespace {

struct LinkClaim {
  ClusterId cluster;
  NodeId signer;
  NodeId other;
  bool signer_dialled = false;
  std::string nonce;
};
BOOST_DESCRIBE_STRUCT(LinkClaim, (), (cluster, signer, other, signer_dialled, nonce))

std::string text_of(const LinkClaim& claim) { return "quorate link " + codec::encode(claim).str(); }

Proof prove(const crypto::Key& key, const LinkClaim& claim) {
  return {key.public_bytes(), key.sign(text_of(claim))};
}

bool proves(const Proof& proof, const LinkClaim& claim) {
  const auto key = crypto::Key::from_public(proof.key);
  return key && key->verify(text_of(claim), proof.signature);
}

}  // namespace

bool Peers::challenged(Connection& connection, const Hello& hello) {
  Connection::Handshake& handshake = connection.handshake();
  if (!config_.key || hello.nonce.empty() || !handshake.key.empty()) return false;
  if (handshake.hello) return true;
  handshake = {crypto::random_seed(), hello, {}};
  connection.send_control(Challenge{
      handshake.nonce, prove(*config_.key, {config_.cluster, config_.self, hello.from, false, hello.nonce})});
  return true;
}

void Peers::on_challenge(Connection& connection, Peer& peer, const Challenge& challenge) {
  Connection::Handshake& handshake = connection.handshake();
  if (!config_.key || peer.out_ready || !handshake.key.empty()) return;
  if (!proves(challenge.proof, {config_.cluster, peer.id, config_.self, false, handshake.nonce}))
    return hang_up(connection, "it does not hold the key that it shows");
  handshake.key = challenge.proof.key;
  peer.key_at_its_address = handshake.key;
  if (const auto wrong = handler_.wrong_key(peer.id, handshake.key, true)) return hang_up(connection, *wrong);
  connection.send_control(
      prove(*config_.key, {config_.cluster, config_.self, peer.id, true, challenge.nonce}));
}

void Peers::on_proof(Connection& connection, const Proof& proof) {
  Connection::Handshake& handshake = connection.handshake();
  const auto hello = std::exchange(handshake.hello, std::nullopt);
  if (!hello || !proves(proof, {config_.cluster, hello->from, config_.self, true, handshake.nonce}))
    return hang_up(connection, "it does not hold the key that it shows");
  handshake.key = proof.key;
  on_hello(connection, *hello);
}

bool Peers::check_keys() {
  bool any = false;
  for (auto& [id, peer] : peers_) {
    for (const bool dialled : {true, false}) {
      const auto connection = dialled ? peer->out : peer->in;
      if (!connection || (dialled && !peer->out_ready)) continue;
      if (const auto wrong = unwelcome(*connection, id, dialled)) {
        hang_up(*connection, *wrong);
        any = true;
      }
    }
  }
  return any;
}

void Peers::hang_up(Connection& connection, const std::string& why) {
  const std::string remote = connection.remote();
  connection.close();
  closed(connection, remote + ": " + why);
}

}  // namespace quorate::net
