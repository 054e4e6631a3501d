// What one member of a keyspace did for a few seconds. It holds no value of any client.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "dashboard/survey.h"

namespace quorate::dashboard {

inline constexpr Duration longest_recording = 10s;
inline constexpr std::size_t most_recordings = 2;  // at once

struct Take {
  enum class Kind : std::uint8_t { sent, received, appended, truncated, written, durable, state, leader };
  Kind kind = Kind::state;
  Duration at{};             // since the tape began
  NodeId peer{};             // a member; the leader
  std::uint64_t number = 0;  // the hash of a message, an index, a ticket, or what is applied
  std::uint64_t epoch = 0;
  std::string says{};
  Bytes key{};  // the first that an entry writes
};
BOOST_DESCRIBE_STRUCT(Take, (), (kind, at, peer, number, epoch, says, key))

struct Tape {
  WallTime begun{};
  std::uint64_t applied = 0;  // then
  bool full = false;          // it ends early
  std::vector<Take> takes{};
};
BOOST_DESCRIBE_STRUCT(Tape, (), (begun, applied, full, takes))

using Tapes = std::map<NodeId, Tape>;  // by node

// All tapes as one film for the lab's player (lab/viewer/film.ts). It tells only the `readable` keys.
[[nodiscard]] std::string film_of(const Survey& survey, const Replica& keyspace, const Tapes& tapes,
                                  const std::set<Bytes>& readable);

}  // namespace quorate::dashboard
