// What a product tells the recovery about keyspaces that are more than one replicated log. The tables in
// server/models.cc and server/logless.cc name these functions.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/entry.h"
#include "models/model.h"
#include "storage/engine.h"

namespace quorate::recovery {

using Records = std::map<RecordKey, Bytes>;

// The texts are for the operator. `kept` completes "Keeps ...", and each loss is a whole sentence.
struct Findings {
  std::string kept{};
  std::vector<std::string> losses{};
  std::uint64_t position = 0;  // for the label of a backup: the last entry, or the last final block
};

// One node's state of a keyspace that is no replicated log, with all of that node's log replayed.
struct StateCopy {
  std::string node;  // its name
  NodeId member;
  const storage::Reader* state = nullptr;
  Records records;
};
// Fills the empty engine `into` from one or more copies.
using MergeCopies = std::expected<Findings, std::string> (*)(std::span<const StateCopy> copies,
                                                             storage::Engine& into);

// What a keyspace without a log of members needs, beside its state, to go on at one node.
struct Restart {
  Records records{};   // added to those that the node has
  std::string file{};  // the content of restart_file(), which later nodes need too; empty: there is none
  std::vector<std::string> losses{};
};
inline constexpr const char* restart_file_prefix = "recovered-";
[[nodiscard]] inline std::string restart_file(const std::string& keyspace) {  // in the data directory
  return restart_file_prefix + keyspace;
}

struct Sharding {
  // Gives the replayed state of a shard, which may be changed, or null if no copy of it has survived. The
  // state stays valid until `merge` returns.
  using Open = std::function<storage::Engine*(std::uint64_t shard)>;

  std::unique_ptr<models::Model> (*make_shard)();
  // Turns the state of the keyspace's first group into that of a keyspace without shards.
  Findings (*merge)(storage::Engine& first_group, const Open& open);
};

// Copies the rows of all tables but the host's own, and tells how many there were.
inline std::uint64_t copy_model_rows(const storage::Reader& from, storage::Engine& to) {
  std::uint64_t rows = 0;
  for (std::size_t number = 1; number < storage::table_count; ++number) {
    const auto table = static_cast<storage::Table>(number);
    const auto cursor = from.cursor(table);
    for (cursor->seek({}); cursor->valid(); cursor->next(), ++rows)
      to.put(table, cursor->key(), Bytes::copy(cursor->value()));
  }
  return rows;
}

}  // namespace quorate::recovery
