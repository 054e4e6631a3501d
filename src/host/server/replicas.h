// What the replicas of a server are made with: protocol, model, and a share of its memory and descriptors.
#pragma once

#include <expected>
#include <string>

#include "config/config.h"
#include "process/descriptors.h"
#include "process/memory_budget.h"
#include "runtime/keyspace.h"

namespace quorate::server {

struct Shares {
  static Shares of(const Config& config);  // raises the process's limit of descriptors, and logs both

  MemoryBudget memory;  // of one keyspace of the file
  DescriptorShares descriptors;
  std::shared_ptr<storage::SharedCache> cache;  // of all that a pool places here
  const Config* node = nullptr;                 // that they are of; it outlives them
};

[[nodiscard]] std::expected<runtime::KeyspaceConfig, std::string> replica_config(const Keyspace& keyspace,
                                                                                 const Shares& shares);
// Of one that a pool places here. There may be thousands, so each keeps little, and they share one cache.
[[nodiscard]] std::expected<runtime::KeyspaceConfig, std::string> seat_config(const Keyspace& keyspace,
                                                                              const Shares& shares);
[[nodiscard]] MemoryBudget seat_budget(const Shares& shares);

}  // namespace quorate::server
