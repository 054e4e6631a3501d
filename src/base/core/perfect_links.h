// Perfect links (Cachin, Guerraoui, Rodrigues, Reliable and Secure Distributed Programming, §2.4): what one
// node sends to another arrives, once, as long as both live. A part of protocols whose papers take that for
// granted: they put Parcel and Receipt among their messages.
//
// It holds for processes that stop when they crash. One that comes back under its old name is not heard.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <boost/describe.hpp>

#include "core/effects.h"

namespace quorate {

template <class Content>
struct Parcel {
  static constexpr const char* name = "Parcel";
  std::uint64_t life = 0;    // of the sender's process
  std::uint64_t number = 0;  // counts from 1 for each receiver
  Content content;
  BOOST_DESCRIBE_CLASS(Parcel, (), (life, number, content), (), ())
};
struct Receipt {
  static constexpr const char* name = "Receipt";
  std::uint64_t life = 0;
  std::uint64_t number = 0;
};
BOOST_DESCRIBE_STRUCT(Receipt, (), (life, number))

template <class Content>
class PerfectLinks {
 public:
  template <class Out>
  void send(Env& env, NodeId to, Content content, Out& out) {
    if (life_ == 0) life_ = env.rng.next() | 1U;
    Peer& peer = peers_[to];
    const std::uint64_t number = ++peer.sent;
    out.send(to, Parcel<Content>{life_, number, content});
    peer.open.emplace(number, Open{std::move(content), env.now});
  }

  // The content, if it is new.
  template <class Out>
  [[nodiscard]] std::optional<Content> receive(NodeId from, const Parcel<Content>& parcel, Out& out) {
    Peer& peer = peers_[from];
    if (peer.life == 0) peer.life = parcel.life;
    if (peer.life != parcel.life || parcel.number == 0) return std::nullopt;
    out.send(from, Receipt{parcel.life, parcel.number});
    if (parcel.number <= peer.received || !peer.beyond.insert(parcel.number).second) return std::nullopt;
    while (!peer.beyond.empty() && *peer.beyond.begin() == peer.received + 1) {
      peer.beyond.erase(peer.beyond.begin());
      ++peer.received;
    }
    return parcel.content;
  }
  void receive(NodeId from, const Receipt& receipt) {
    if (receipt.life == life_) peers_[from].open.erase(receipt.number);
  }

  // What nobody confirmed for so long goes out again. False: nothing waits.
  template <class Out>
  bool resend(Env& env, Duration patience, Out& out) {
    bool waits = false;
    for (auto& [to, peer] : peers_) {
      for (auto& [number, open] : peer.open) {
        waits = true;
        if (env.now < open.sent + patience) continue;
        open.sent = env.now;
        out.send(to, Parcel<Content>{life_, number, open.content});
      }
    }
    return waits;
  }

 private:
  struct Open {
    Content content;
    Instant sent;
  };
  struct Peer {
    std::uint64_t sent = 0;
    std::map<std::uint64_t, Open> open;  // not confirmed
    std::uint64_t life = 0;
    std::uint64_t received = 0;      // all up to it
    std::set<std::uint64_t> beyond;  // and these
  };

  std::uint64_t life_ = 0;
  std::map<NodeId, Peer> peers_;
};

}  // namespace quorate
