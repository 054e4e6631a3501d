// Where the members of a keyspace stand, as one of them has heard, and who of them should lead. All of it is
// arithmetic: the leader decides by it, and `quorate place` prints it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replica/far/messages.h"

namespace quorate::replica {

struct Chart {
  struct Site {
    NodeId id;
    bool votes = true;
    bool heard = true;  // lately. Else `station` is old, or empty
    Station station = {};
  };
  std::vector<Site> sites;
  NodeId leader = {};
  std::size_t write_quorum = 0;  // 0: a majority

  // Of the member that drew it.
  Duration heartbeat{};
  Duration patience{};
  bool adapts = false;
  std::string choice = {};  // why it has this protocol, if the leader chooses

  [[nodiscard]] const Site* find(NodeId id) const;
  [[nodiscard]] std::size_t voters() const;
  [[nodiscard]] std::size_t quorum() const;  // of a write
};

enum class By : std::uint8_t {
  distance,    // the least round trips alone
  experience,  // typical round trips, and disks
};

// None where `from` does not reach it.
[[nodiscard]] std::optional<Duration> trip_time(const Chart::Site& from, NodeId to, By by);
// From a leader's proposal until it may answer. None where it reaches no such quorum.
[[nodiscard]] std::optional<Duration> commit_time(const Chart& chart, const Chart::Site& leader,
                                                  std::size_t quorum, By by);
// The same with the way from the members where clients write, each by its share of the writes.
[[nodiscard]] std::optional<Duration> write_time(const Chart& chart, const Chart::Site& leader,
                                                 std::size_t quorum, By by);

// Those that could lead beside the leader, the best first.
[[nodiscard]] std::vector<const Chart::Site*> heirs(const Chart& chart);

struct Move {
  enum class Why : std::uint8_t { witness, priority, slow, far };
  NodeId to;
  Why why{};
  std::string words = {};
};
// To whom the leader should hand over. Only those count that have applied `level`, unless a witness leads.
[[nodiscard]] std::optional<Move> better_leader(const Chart& chart, Index level);

[[nodiscard]] std::string name_of(const Chart::Site& site);

}  // namespace quorate::replica
