// The keys of [[keyspace]] that are about shards.
#pragma once

#include <cstdint>

namespace quorate::server {

class Section;
struct Keyspace;

struct ShardConfig {
  bool automatic = false;  // else only an operator splits and merges
  std::uint32_t least = 1;
  std::uint64_t bytes = 256U << 20U;  // a shard that is larger is split
  std::uint64_t load = 10'000;        // and one with more requests a second
  std::uint32_t replicas = 0;         // 0: three, or as many as there are nodes
};

[[nodiscard]] ShardConfig read_shards(Section& section, const Keyspace& keyspace);

}  // namespace quorate::server
