// Where a node stands (docs/guide/far-apart.md), whether a file, a flag or a zoo.cfg says so.
#pragma once

#include <cstdint>

#include "config/config.h"

namespace quorate::server {

inline constexpr std::uint32_t highest_priority = 1000;
inline constexpr std::uint64_t segment_of_a_witness = 1U << 20U;
inline constexpr const char* witness_has_no_priority = "a witness never keeps the lead, so it has none";
inline constexpr const char* no_plain_name = "must be at most 64 letters, digits, '-', '_' and '.'";

// What the node is for this keyspace.
inline void put_at_site(Keyspace& keyspace, const Config& node) {
  replica::Far& far = keyspace.far;
  far.name = node.name;
  far.region = node.site.region;
  far.witness = node.site.witness;
  const bool pinned =
      !keyspace.leader.empty() && (keyspace.leader == far.name || keyspace.leader == far.region);
  far.priority = pinned ? replica::Far::pinned : node.site.priority;
}

// For a site that is told after the rest.
inline void settle_at_site(Config& node) {
  if (node.site.witness && node.segment_bytes == Config().segment_bytes)
    node.segment_bytes = segment_of_a_witness;
  for (Keyspace& keyspace : node.keyspaces) put_at_site(keyspace, node);
}

// `protocol = "auto"`: new data begins with the usual one.
inline void let_the_leader_choose(Keyspace& keyspace) {
  keyspace.protocol = keyspace.far.usual_protocol = Keyspace().protocol;
  keyspace.protocol_at_first = true;
}

}  // namespace quorate::server
