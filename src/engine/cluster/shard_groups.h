// The group of a shard (src/products/etcd/shard) is a keyspace of the pool that has no port. Its name tells
// whose it is.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/atlas.h"

namespace quorate::cluster {

inline constexpr std::string_view shard_model = "shard";
inline constexpr std::string_view shard_prefix = "_shard-";

[[nodiscard]] inline bool is_shard(const KeyspaceRow& row) { return row.spec.model == shard_model; }

struct ShardGroup {
  Serial keyspace = 0;
  std::uint64_t id = 0;

  [[nodiscard]] std::string name() const {
    return std::string(shard_prefix) + std::to_string(keyspace) + "-" + std::to_string(id);
  }
  [[nodiscard]] static std::optional<ShardGroup> of(const Spec& spec) {
    if (spec.model != shard_model || spec.port != 0 || !spec.name.starts_with(shard_prefix))
      return std::nullopt;
    ShardGroup group;
    const char* end = spec.name.data() + spec.name.size();
    const char* dash = std::from_chars(spec.name.data() + shard_prefix.size(), end, group.keyspace).ptr;
    if (dash != end) std::from_chars(dash + 1, end, group.id);
    return group.name() == spec.name ? std::optional(group) : std::nullopt;
  }
};

}  // namespace quorate::cluster
