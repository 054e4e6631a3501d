// Keys as rows, and all that must follow a change of one: digest, counts, timers, trash and graves.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/rng.h"
#include "models/pace.h"
#include "redis/model/batch.h"
#include "redis/model/state.h"
#include "storage/transaction.h"

namespace quorate::models::redis {

class ScriptEngine;
struct Extension;
class Savepoint;

enum class Type : std::uint8_t { string, hash, set, list, sorted_set, stream };

// A time to live starts at the second tick behind its command (docs/adr/0004-log-time.md).
struct Expiry {
  std::uint64_t starts_with = 0;  // that tick; 0: it runs
  std::uint64_t ms = 0;           // its length until it runs, then its end in log time; 0: there is none
  std::int64_t unix_ms = 0;       // its end as the client meant it
  friend bool operator==(const Expiry&, const Expiry&) = default;
  [[nodiscard]] bool none() const { return ms == 0; }
};
BOOST_DESCRIBE_STRUCT(Expiry, (), (starts_with, ms, unix_ms))

struct Record {
  Type type = Type::string;
  std::uint64_t revision = 0;  // of its last change
  Expiry expiry = {};
  std::uint64_t id = 0;    // of a collection whose members have rows of their own
  std::uint64_t size = 0;  // of a collection
  Bytes body = {};         // a string, the packed names and values of a small collection, or a tree's root
};
BOOST_DESCRIBE_STRUCT(Record, (), (type, revision, expiry, id, size, body))

// A key that was looked up. One command must not change two of the same name.
struct Key {
  bool exists = false;  // and has not expired
  Record record;

  // For Store.
  std::string row;
  Database* database = nullptr;  // null: it was flushed
  Bytes value;                   // of the row; empty: there is none
  Record stored;
};

struct Item {
  std::string name;
  std::string value;
};
// Rows are in the order of their names' hashes. So a cursor is a number, and means the same at every node.
struct Page {
  std::vector<Item> items;
  std::uint64_t next = 0;  // 0: this was the last
};

[[nodiscard]] std::string big_endian(std::uint64_t number);
[[nodiscard]] std::uint64_t number_in(std::string_view row);  // its first eight bytes
[[nodiscard]] std::string row_of(std::uint64_t id, std::string_view name);
// Stands behind all rows of an id. A walk ends there, and not behind the engine's marks of erased rows.
[[nodiscard]] std::string fence_of(std::uint64_t id);
[[nodiscard]] SetHash hash_of_row(storage::Table table, std::string_view key, std::string_view value);

class Store {
 public:
  // Without a transaction nothing may be changed.
  Store(const storage::Reader& reader, storage::Transaction* txn, State& its_state, Pace& its_pace)
      : state(its_state), pace(its_pace), reader_(reader), txn_(txn) {}
  [[nodiscard]] bool writable() const { return txn_ != nullptr; }

  [[nodiscard]] Key open(std::uint8_t database, std::string_view name);
  [[nodiscard]] Key open_row(std::string row);
  [[nodiscard]] Key key_of(std::string row, std::string value);  // that a page has shown
  void save(Key& key);
  void remove(Key& key);
  void rename(Key& from, Key& to);
  void start_expiry(Key& key);
  void flush(std::uint8_t database);
  [[nodiscard]] bool changed(const Watched& watched);

  [[nodiscard]] Expiry expiry_in(std::uint64_t ms, std::int64_t unix_ms) const {
    return {state.ticks + 2, ms, unix_ms};
  }
  [[nodiscard]] std::uint64_t ms_left(const Expiry& expiry) const;  // of a key that exists

  // Rows. The digest must be told what one held before.
  [[nodiscard]] std::optional<std::string> get(storage::Table table, std::string_view row);
  void put(storage::Table table, std::string_view row, std::optional<std::string_view> before, Bytes value);
  void erase(storage::Table table, std::string_view row, std::string_view before);
  // About `count` rows, or a megabyte.
  [[nodiscard]] Page page(storage::Table table, std::uint64_t id, std::uint64_t cursor, std::size_t count);
  // Some neighbours at a random place. A choice among them is nearly fair, whatever gaps the hashes have.
  [[nodiscard]] std::vector<Item> window(storage::Table table, std::uint64_t id, Rng& rng);
  [[nodiscard]] std::vector<std::string> rows_from(storage::Table table, std::string_view first,
                                                   std::size_t count);
  void spend(std::size_t units) { work += units, pace.spend(units); }

  State& state;
  Pace& pace;
  std::size_t put_bytes = 0;  // they stay in memory until the batch is through
  std::uint64_t work = 0;     // in the units of the pace, and equal at all replicas
  ScriptEngine* scripts = nullptr;
  Extension* extension = nullptr;  // null where nothing may be changed, and under gossip
  std::string_view event;          // what keyspace notifications call the next change of a key

 private:
  friend class Savepoint;
  void announce_saved(const Key& key);
  void announce_removed(const Key& key);
  void write(Key& key);
  void follow(Key& key, const Record& next);
  void count_key(Key& key, bool added);
  void set_timer(const Key& key, const Expiry& expiry, bool set);
  void throw_away(storage::Table table, std::uint64_t id);
  void account(storage::Table table, std::string_view row, std::string_view value, bool added);

  const storage::Reader& reader_;
  storage::Transaction* txn_;
  Savepoint* savepoint_ = nullptr;
};

// While it exists, the changes of a store can be taken back. A store has at most one.
class Savepoint {
 public:
  explicit Savepoint(Store& store);
  ~Savepoint() { store_.savepoint_ = nullptr; }
  Savepoint(const Savepoint&) = delete;
  Savepoint& operator=(const Savepoint&) = delete;

  [[nodiscard]] bool undo_one();  // the latest row. False: all is as it was

 private:
  friend class Store;
  struct Row {
    storage::Table table;
    std::string key;
    std::optional<std::string> value;
  };
  void note(storage::Table table, std::string_view row, std::optional<std::string_view> before);

  Store& store_;
  State state_;
  std::size_t messages_;
  std::vector<Row> rows_;
};

}  // namespace quorate::models::redis
