// What no member decides alone where members may lie: the time, each member's key, and the next generation.
// Members report through the log, and the council counts. It is part of the replicated state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/time.h"

namespace quorate::replica {

struct Reading {
  std::uint64_t round = 0;
  Duration elapsed{};  // since the signer applied the end of the round before
};
struct Report {
  std::optional<Reading> reading;
  std::map<std::uint64_t, std::string> keys;  // that members have proven to the signer

  [[nodiscard]] bool empty() const { return !reading && keys.empty(); }
};
// The payload of an entry. The protocol orders it only if `signer` has signed it (adapter.h).
struct SignedEntry {
  NodeId signer;
  Report report;
  Bytes batch;  // a CommandBatch
};
BOOST_DESCRIBE_STRUCT(Reading, (), (round, elapsed))
BOOST_DESCRIBE_STRUCT(Report, (), (reading, keys))
BOOST_DESCRIBE_STRUCT(SignedEntry, (), (signer, report, batch))

// A link must carry any proposal, and any row that a command makes.
inline constexpr std::size_t longest_signed_command = 8U << 20U;
inline constexpr std::size_t longest_signed_entry = 10U << 20U;

// Kinds of entries between the adapter and the state. No log holds them.
inline constexpr EntryKind signed_entry{0x40};
inline constexpr EntryKind signed_checkpoint{0x41};  // all replicas keep their state behind this one

// Abilities of a replica (Replica::abilities) that release 0.2 lacks.
inline constexpr const char* learners_ability = "learners under Byzantine protocols";
inline constexpr const char* resting_ability = "resting clocks";

// A round of a resting clock counts up to this. A voter asks for such a clock by one special reading: release
// 0.2 counts it like any other, and never tells one so short.
inline constexpr Duration longest_rest = 60s;
inline constexpr Duration wish_to_rest = 200ms + 1ns;

inline constexpr std::string_view council_key = "council";  // its row, in the replica's own table

struct Council {
  using Votes = std::map<std::uint64_t, std::string>;  // each voter's latest

  std::uint64_t round = 0;
  Duration time{};                             // the sum of all closed rounds
  std::map<std::uint64_t, Duration> readings;  // of the open round
  std::map<std::uint64_t, std::string> keys;   // by member; final
  std::map<std::uint64_t, Votes> keys_seen;    // by member, until its key is final
  Votes motions;

  [[nodiscard]] bool may_rest() const;  // for good, once f + 1 voters have wished it
  void hear(NodeId voter, const Report& report, const Membership& membership);
  // True once f + 1 voters want the same: one of them is honest.
  [[nodiscard]] bool carries(NodeId voter, std::string_view motion, const Membership& membership);
  // A generation ends, and open votes end with it.
  void adjourn(const Membership& next);
};
BOOST_DESCRIBE_STRUCT(Council, (), (round, time, readings, keys, keys_seen, motions))

}  // namespace quorate::replica
