// A set hash: the sum of the hashes of its elements, in two independent lanes modulo 2^64, so that elements
// are added and removed in any order at the cost of one hash. (AdHash, Bellare and Micciancio 1997, over
// XXH3; it guards against faults, not against an adversary who chooses keys.)
#pragma once

#include <cstdint>
#include <string_view>

#include <boost/describe.hpp>
#include <xxhash.h>

namespace quorate::models {

struct SetHash {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  friend bool operator==(const SetHash&, const SetHash&) = default;
  void add(std::string_view element) {
    const XXH128_hash_t hash = XXH3_128bits(element.data(), element.size());
    low += hash.low64;
    high += hash.high64;
  }
  void remove(std::string_view element) {
    const XXH128_hash_t hash = XXH3_128bits(element.data(), element.size());
    low -= hash.low64;
    high -= hash.high64;
  }
};
BOOST_DESCRIBE_STRUCT(SetHash, (), (low, high))

}  // namespace quorate::models
