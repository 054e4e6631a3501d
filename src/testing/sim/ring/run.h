// One run of a keyspace by gossip (src/products/redis/ring). Clients count, add and remove while the network
// is cut, machines crash, disks are lost, clocks go wrong and the ring changes. Then all heals, and the
// members must come to the same state, with every write that was acknowledged and nothing that was deleted.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace quorate::sim::ring {

struct Result {
  std::string failure;     // the property that is broken, and how; empty: none
  std::uint64_t hash = 0;  // of all that happened
  std::uint64_t acknowledged = 0;
};

[[nodiscard]] Result run(std::uint64_t seed, std::function<void(const std::string&)> narrator = nullptr);

}  // namespace quorate::sim::ring
