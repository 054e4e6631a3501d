#include "etcd/service/shard/shard_config.h"

#include "config/config.h"
#include "config/section.h"

namespace quorate::server {

ShardConfig read_shards(Section& section, const Keyspace& keyspace) {
  constexpr std::int64_t most = 256;  // that are made at once
  ShardConfig config;
  for (const char* key : {"shards", "shard_size", "shard_load", "shard_replicas"}) {
    const auto* given = section.find(key);
    if (given != nullptr && keyspace.verifiable)
      section.fail(*given, key, "is not for a verifiable keyspace, which has one log");
  }
  if (const auto* given = section.find("shards")) {
    const std::int64_t count = given->value_exact<std::int64_t>().value_or(0);
    if (given->value_exact<std::string>() != "auto" && (count < 1 || count > most))
      section.fail(*given, "shards", "must be \"auto\", or a number from 1 to 256");
    config.automatic = count != 1;
    config.least = count == 0 ? 1 : static_cast<std::uint32_t>(count);
  }
  config.bytes = section.bytes("shard_size", config.bytes, 256, std::uint64_t{1} << 40U);
  config.load = section.number("shard_load", config.load, 1, 1'000'000'000);
  config.replicas = static_cast<std::uint32_t>(section.number("shard_replicas", 0, 1, 9));
  return config;
}

}  // namespace quorate::server
