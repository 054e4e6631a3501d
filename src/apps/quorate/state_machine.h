// The state machine that you write and Quorate replicates. docs/guide/library.md shows a whole program.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "models/model.h"
#include "models/set_hash.h"

namespace quorate {

namespace embedding {
class Quota;
}

// The replicated data: an ordered map on disk. Keys and values are any bytes. The map survives restarts, and
// Quorate copies it to nodes that are new or far behind. Use it only within the call that passes it to you.
class Store {
 public:
  // Returns the value of `key`, or nothing if the key does not exist.
  [[nodiscard]] std::optional<std::string> get(std::string_view key) const;

  // Calls `visit` for each key from `first` on, in byte order, until `visit` returns false.
  // `visit` must not change the store. Its arguments are valid until it returns.
  void scan(std::string_view first,
            const std::function<bool(std::string_view key, std::string_view value)>& visit) const;

  // Sets `key` to `value`. The next get() or scan() sees the change.
  void put(std::string_view key, std::string_view value);

  // Removes `key`. A key that does not exist is no error.
  void erase(std::string_view key);

  // Within execute(): the index of the log entry that holds the command. It is equal at all nodes and never
  // falls, but the commands of one entry share it. A keyspace that is restored from a backup counts anew.
  [[nodiscard]] std::uint64_t log_index() const { return log_index_; }

 private:
  friend class StateMachine;
  friend class embedding::Quota;
  Store() = default;

  storage::Engine* engine_ = nullptr;
  std::uint64_t log_index_ = 0;
  models::SetHash hash_;  // of all keys and values
  // Hears of each change: the old value, and the bytes of the new row.
  std::function<void(std::string_view key, std::optional<std::string> old, std::size_t bytes)> watch_;
};

// Derive from this class, and write execute() and answer(). A node makes one call at a time, so they need no
// locks. The node sends no heartbeat during a call: keep each far below the election timeout.
//
// You need no digest and no snapshot code. Quorate hashes the store as it changes, compares the hashes of the
// nodes once a second, and logs a difference.
class StateMachine : public models::Model {
 public:
  // Executes `command` and returns the result for the caller of Node::propose(). Every node executes the same
  // commands in the same order. A crash keeps all changes that a command made to `store`, or none.
  //
  // Result and changes must depend only on `command` and `store`: use no clock, random number or file. After
  // a crash a node executes its latest commands again, so an effect outside of `store` can happen twice.
  // Answer a malformed command with a result. An exception stops every node that executes the command.
  virtual std::string execute(std::string_view command, Store& store) = 0;

  // Answers the `query` of Node::read() from `store`. It runs only at the node that was asked.
  // An exception fails that read, and the node goes on.
  [[nodiscard]] virtual std::string answer(std::string_view query, const Store& store) const = 0;

  // Rebuilds what you cache in memory from the store. A node calls it before any other function, and again
  // when a copy from another node has replaced the store, or a quota has taken a command back.
  virtual void load(const Store& /*store*/) {}

  // The node calls this, and it leads to execute(). A class that overrides it must call it.
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override;

 private:
  friend class embedding::Quota;
  void open(storage::Engine& state) final;
  Bytes apply(const Bytes& command, storage::Transaction& txn) final;
  void settle(storage::Transaction& txn) final;
  void committed(Index /*index*/) final {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) final { return std::nullopt; }
  Bytes query(const Bytes& request) final;
  [[nodiscard]] Bytes digest() const final;
  [[nodiscard]] std::uint32_t digest_format() const final;

  Store store_;
};

// Returns a new, empty state machine at each call.
//
// It may also return a plain models::Model, which has several tables, timed commands and commands in steps.
// Such a model computes its own digest(). A node calls digest() about once a second, at each flush of the
// state and for each snapshot, so keep a running hash and do not scan the state there.
using MakeStateMachine = std::function<std::unique_ptr<models::Model>()>;

}  // namespace quorate
