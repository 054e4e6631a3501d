// One run of a whole pool (src/engine/cluster): nodes join, drain and die, keyspaces are created, moved and
// dropped, and clients use them, while machines crash and the network fails. Then all heals, and the pool
// must come to rest.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/time.h"
#include "sim/faults/faults.h"

namespace quorate::sim::pool {

[[nodiscard]] FaultSet known_faults();

struct Options {
  std::uint32_t nodes = 0;      // that join at the start; 0: a few, by the seed
  std::uint32_t keyspaces = 0;  // that are created at the start; likewise
  std::string protocol;         // of those; empty: by the seed, and some change it
  FaultSet faults = known_faults();
  Duration storm = 25s;                         // for so long operators and faults are at work
  std::function<void(const std::string&)> say;  // hears what nodes and operators do
  // Groups of unequal sizes that the pool takes for shards of the file's keyspace, which then has gateways.
  // A third of the nodes joins after them.
  std::uint32_t shards = 0;
};

struct Result {
  std::string property;  // that is broken; empty: none
  std::string failure;
  std::uint64_t hash = 0;  // of all that happened
  std::uint64_t events = 0;
  Duration simulated{};
  std::uint64_t acknowledged = 0;  // operations of clients
  std::uint64_t nodes = 0;         // ever
  std::uint64_t keyspaces = 0;     // ever
  std::uint64_t erased = 0;        // replicas
  std::uint64_t orphans = 0;       // keyspaces whose leader was killed at rest
  Duration orphaned_for{};         // until the last of them had another
  std::uint64_t epochs = 0;        // whose leaders were judged
  std::uint64_t committed = 0;     // entries that were
  std::uint64_t doubted = 0;       // times that a deposed leader was asked for reads
  std::uint64_t owed = 0;          // requests that no fault could have excused
  FaultSet struck;
  std::string shares;  // of shards at rest, in words

  [[nodiscard]] bool ok() const { return property.empty(); }
};

[[nodiscard]] Result run(const Options& options, std::uint64_t seed);

}  // namespace quorate::sim::pool
