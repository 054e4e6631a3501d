// Which nodes are busy with large requests, so that their heartbeats and answers may be late
// (docs/adr/0017-a-busy-member-says-so.md). A node sees that of itself early in a turn, and tells its peers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/excuse.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::node {

class Busy {
 public:
  // Each byte counts as often as it is taken, packed, sent, logged or applied.
  static constexpr std::size_t many_bytes = 8U << 20U;
  static constexpr Duration a_mib = 50ms;
  static constexpr Duration long_turn = 20ms;
  static constexpr Duration behind_a_long_turn = 1s;

  // The time that this node is still busy, if its peers were told a longer one in the turn that has ended.
  [[nodiscard]] std::optional<Duration> next_turn(Instant now) {
    bytes_ = 0;
    begun_.reset();
    if (!std::exchange(told_, false)) return std::nullopt;
    own_ = std::max(own_, now + behind_a_long_turn);
    return own_ - now;
  }
  // This node is about to handle so many bytes. True if it is to look().
  [[nodiscard]] bool weigh(std::size_t bytes) { return (bytes_ += bytes) >= many_bytes; }
  // What its peers are to be told, once a turn. That is the longest time, because a link may take no second
  // word before the turn is over.
  [[nodiscard]] std::optional<Duration> look(Instant now) {
    if (!begun_) begun_ = now;
    Duration time = now - *begun_ >= long_turn ? behind_a_long_turn : Duration();
    if (bytes_ >= many_bytes) time = std::max(time, a_mib * static_cast<std::int64_t>(bytes_ >> 20U));
    time = std::min(time, Excuse::longest);
    if (time == Duration()) return std::nullopt;
    own_ = std::max(own_, now + time);
    if (std::exchange(told_, true)) return std::nullopt;
    return Excuse::longest;
  }

  void told(NodeId peer, Duration time, Instant now) {
    peers_[peer] = now + std::clamp(time, Duration(), Excuse::longest);
  }
  void gone(NodeId peer) { peers_.erase(peer); }  // a process that has ended is not waited for

  [[nodiscard]] bool is(NodeId peer, Instant now) const {
    const auto found = peers_.find(peer);
    return found != peers_.end() && now < found->second;
  }
  [[nodiscard]] bool anybody(Instant now) const {
    return now < own_ || std::ranges::any_of(peers_, [&](const auto& peer) { return now < peer.second; });
  }

 private:
  std::size_t bytes_ = 0;         // of this turn
  std::optional<Instant> begun_;  // its first look
  bool told_ = false;             // in this turn
  Instant own_;                   // until when
  std::map<NodeId, Instant> peers_;
};

}  // namespace quorate::node
