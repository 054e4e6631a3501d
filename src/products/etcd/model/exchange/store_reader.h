// Makes a state of this model from etcd's store, be it a snapshot or the member/snap/db of a data directory:
// revisions, history, leases, users and alarms as they were. Who the members were is not taken over.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "core/ids.h"
#include "storage/bolt/reader.h"
#include "storage/engine.h"

namespace quorate::models::etcd::exchange {

struct Taken {
  Index applied;  // of etcd's log
  std::int64_t revision = 0;
  std::uint64_t pairs = 0;
};

// `engine` must be empty. The error says what is wrong with the store.
[[nodiscard]] std::expected<Taken, std::string> take_store(storage::bolt::Reader& store,
                                                           storage::Engine& engine);

// Makes the newest revision so much higher, and all before it compacted: what clients know of a later state
// than the one that was restored is then nothing that this one has, and they begin anew.
void pass_revisions(storage::Engine& engine, std::int64_t count);

// How far a store is in etcd's log.
[[nodiscard]] std::expected<Index, std::string> applied_of(storage::bolt::Reader& store);

struct StoreStatus {  // as etcd's own tool tells it
  std::uint32_t hash = 0;
  std::int64_t revision = 0;
  std::uint64_t pairs = 0;
  std::uint64_t bytes = 0;
  std::string version = {};  // of the format, where it is told
};
[[nodiscard]] std::expected<StoreStatus, std::string> store_status(storage::bolt::Reader& store);

}  // namespace quorate::models::etcd::exchange
