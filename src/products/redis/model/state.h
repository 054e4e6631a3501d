// What the model keeps beside its keys. It is one row, and README.md lists the others.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "models/model.h"
#include "models/set_hash.h"
#include "storage/engine.h"

namespace quorate::models::redis {

namespace table {
inline constexpr storage::Table keys{1};
inline constexpr storage::Table members{2};
inline constexpr storage::Table starting{3};
inline constexpr storage::Table due{4};
inline constexpr storage::Table trash{5};
inline constexpr storage::Table meta{6};
inline constexpr storage::Table graves{7};
}  // namespace table

// Of the row in `meta`. Every state of this model has it, and no state of another model.
inline constexpr std::string_view state_key = "redis";

struct Database {
  std::uint64_t id = 0;  // the rows of its keys begin with it; FLUSHDB takes a new one
  std::uint64_t keys = 0;
  std::uint64_t expiring = 0;
  std::uint64_t flushed = 0;  // at this revision
};
BOOST_DESCRIBE_STRUCT(Database, (), (id, keys, expiring, flushed))

struct State {
  std::vector<Database> databases;
  std::uint64_t revision = 0;  // counts changes of keys
  std::uint64_t last_id = 0;   // of a database or a collection
  SetHash rows;                // all others
  std::uint64_t bytes = 0;     // of them, for the quota

  Duration log_time{};
  std::uint64_t ticks = 0;
  ClockReading last_tick;
  std::uint64_t starting = 0;  // rows of that table
  std::uint64_t due = 0;       // likewise
  std::uint64_t next_due = 0;  // no row of `due` is earlier

  std::uint64_t trash_first = 0;  // the rows of `trash` are a queue
  std::uint64_t trash_end = 0;
  std::uint64_t swept_to = 0;  // a cursor into what the first of them names
  std::uint64_t written = 0;   // rows since the last tick

  [[nodiscard]] std::uint64_t now_ms() const { return static_cast<std::uint64_t>(log_time / 1ms); }
  [[nodiscard]] std::uint64_t keys() const {
    std::uint64_t all = 0;
    for (const Database& each : databases) all += each.keys;
    return all;
  }
};
BOOST_DESCRIBE_STRUCT(State, (),
                      (databases, revision, last_id, rows, bytes, log_time, ticks, last_tick, starting, due,
                       next_due, trash_first, trash_end, swept_to, written))

// That of an empty keyspace if `meta` lacks the row.
[[nodiscard]] State load_state(const storage::Reader& meta);

}  // namespace quorate::models::redis
