// Makes the data directory of a node that begins with the state of a backup. Every first member of the new
// cluster gets one, from the same backup: then all begin alike, their logs right behind the state.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/descriptor.h"
#include "models/model.h"
#include "runtime/identity.h"
#include "storage/rocks_engine.h"

namespace quorate::runtime {

struct Restored {
  Index index;  // the state's, which the new log begins behind
  std::uint64_t rows = 0;
  ClusterId cluster{};  // the node's
};

struct RestoreConfig {
  std::string backup;         // the file; as storage::BackupWriter makes it, unless there is `fill`
  std::string directory;      // of data; holds no node yet, or one that lacks this keyspace and never started
  std::string log_directory;  // empty: below the data directory; else it holds no log yet
  Identity identity;          // with all first members
  std::string keyspace;       // the name
  replicated_log::Begin begin_with = nullptr;  // the protocol's, for programs that have no Descriptor of it
  std::function<std::unique_ptr<models::Model>()> model;
  storage::RocksConfig storage;
  std::uint64_t segment_bytes = 16U << 20U;  // of the log's files
  std::optional<Descriptor> runs;            // the keyspace's protocol, whole
  // The state becomes part of the cluster's id (core/beginning.h). Open the node with Restored::cluster then.
  bool id_by_state = false;
  // Makes a whole state of a backup that lacks rows; null: such a one is an error.
  std::function<void(storage::Engine&)> salvage = nullptr;
  // Makes the model's state of a backup of another kind, in the engine, which is empty.
  std::function<std::expected<Restored, std::string>(storage::Engine&)> fill = nullptr;
  // Changes the state before a node begins with it.
  std::function<void(storage::Engine&)> change = nullptr;
  // Of a keyspace of a pool (node/seating.h): this node's seat, and all first ones.
  NodeId seat = {};
  Membership seats = {};
  std::map<KeyspaceId, std::vector<Write>> groups = {};  // what other groups of the node begin with
  // Makes the state of the keyspace's companion (node/stateful.h), and tells how many rows that has.
  std::function<std::expected<std::uint64_t, std::string>(storage::Engine&)> fill_companion = nullptr;
  bool stands_alone = false;  // the keyspace has no replicated log, and `fill_companion` makes its only state
  std::function<void(std::uint64_t)> progress = nullptr;  // is told how many bytes of `backup` have been read
};

// After an error, or a crash, the directory is not taken by a node until a restore has succeeded. Keyspaces
// may be restored one by one, in any order. The restore after a crash drops those that came before.
[[nodiscard]] std::expected<Restored, std::string> restore(const RestoreConfig& config);
// The same for one or more keyspaces, which name the same directories and identity. Tells of the last one.
[[nodiscard]] std::expected<Restored, std::string> restore_keyspaces(
    std::span<const RestoreConfig> keyspaces);

// Makes only the state at `path`, and that of a companion beside it, for a seat of a running node
// (node/prepared_state.h).
[[nodiscard]] std::expected<Restored, std::string> prepare_state(const std::string& path,
                                                                 const RestoreConfig& config);

[[nodiscard]] bool restore_unfinished(const std::string& directory);

}  // namespace quorate::runtime
