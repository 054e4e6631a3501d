// What a key holds, as a value that merges. Merging is commutative, associative and idempotent, so copies may
// meet in any order and any number of times.
//
// A value is a list of cells. A *slot* is a string, a field, a member or the time to live. Each writer has
// its own cell in a slot. A write marks the cells that it has seen as removed, and no others. A counter has
// a cell for each *run* of increments, with the run's total.
//
// A time to live ends the cells that were written before its end. A cell that was written later, by a node
// that had not seen the time to live, *survives*: it is a new key, as it would be on a single server.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"

namespace quorate::eventual {

// rounds.h tells what a round is, and docs/design/gossip.md why so many are enough.
using Round = std::uint64_t;
inline constexpr Round rounds_to_spread = 5;   // then every owner has a change
inline constexpr Round rounds_to_forget = 10;  // then nothing that it has removed is left anywhere

enum class Kind : std::uint8_t { string, field, member, expiry };

struct Cell {
  Kind kind = Kind::string;
  Bytes name{};
  std::uint64_t writer = 0;
  std::uint64_t run = 0;      // the serial of its first increment; 0: it is no run
  std::uint64_t serial = 0;   // orders the writes of one writer, whatever its clock does
  std::uint64_t time = 0;     // by a hybrid clock; it chooses among writes that have not seen each other
  Round round = 0;            // of its last change
  Bytes value{};              // of a run: its total
  std::uint64_t removed = 0;  // up to this serial
  Bytes taken{};              // the run's total at that serial

  [[nodiscard]] bool live() const { return serial > removed; }  // else it is a tombstone
  [[nodiscard]] bool is_member() const { return kind == Kind::field || kind == Kind::member; }
  friend bool operator==(const Cell&, const Cell&) = default;
};
BOOST_DESCRIBE_STRUCT(Cell, (), (kind, name, writer, run, serial, time, round, value, removed, taken))

using Cells = std::span<const Cell>;
using Value = std::vector<Cell>;  // by kind, name, writer and run

// A *row* is an encoded value. That of no cells is empty.
[[nodiscard]] Bytes row_of(const Value& value);
[[nodiscard]] std::optional<Value> value_in(const Bytes& row);

void put_in_order(Value& cells);
bool merge(Value& into, const Value& other);       // true if that has changed it
void subtract(Value& from, const Value& known);    // leaves the cells that would be news to `known`
void collect_tombstones(Value& value, Round now);  // those that nobody needs any more
[[nodiscard]] Round last_change(const Value& value);

// What a client sees.
struct Shape {
  std::optional<Kind> kind;  // none: there is no such key
  std::int64_t ends_ms = 0;  // in Unix time; 0: never
};
[[nodiscard]] Shape shape_of(const Value& value);                        // also if it has expired
[[nodiscard]] Shape shape_at(const Value& value, std::int64_t unix_ms);  // then only survivors count
[[nodiscard]] bool has_expired(const Value& value, std::int64_t unix_ms);
// True if all that lives is the mark of a PERSIST, because the key was deleted elsewhere at the same time.
[[nodiscard]] bool is_stray_persist(const Value& value);
[[nodiscard]] Cells slot_of(const Value& value, Kind kind, std::string_view name);
[[nodiscard]] std::optional<Bytes> text_of(Cells slot);  // nothing: it is empty
// Those that are not empty, until `visit` gives false.
void for_each_slot(const Value& value, Kind kind,
                   const std::function<bool(std::string_view name, const Bytes& text)>& visit);

struct Author {
  std::uint64_t writer = 0;
  std::uint64_t serial = 0;  // the last one that was used
  std::uint64_t time = 0;
  Round round = 0;
};

// One write. Each call sees the value as it was before the first, until apply().
class Edit {
 public:
  Edit(Value& value, Author& author) : value_(&value), author_(&author) {}

  void remove_all();
  void remove_all_but(Kind kind);  // and the time to live
  void remove_expired();           // the time to live, and all that does not survive it
  void remove(Cells cells);
  // The writes that follow have seen the time to live that ends then. They end with it, even if the hybrid
  // clock is already past it.
  void end_with(std::int64_t unix_ms);
  void put(Kind kind, std::string_view name, Bytes text);
  void expire(std::int64_t unix_ms);  // 0: never. Call it after the put() of a string
  // Adds the difference between two numbers. An own run goes on only if its serial is above `trusted_above`:
  // an earlier total would take the place of a later one.
  void add(Kind kind, std::string_view name, std::string_view before, std::string_view after,
           std::uint64_t trusted_above);

  bool apply();  // false: nothing has changed
  [[nodiscard]] bool has_removed_all() const { return has_removed_all_; }

 private:
  Cell& write(Kind kind, std::string_view name, Bytes text);

  Value* value_;
  Author* author_;
  Value changes_;
  std::uint64_t latest_time_ = UINT64_MAX;  // see end_with()
  bool has_put_ = false;
  bool has_removed_all_ = false;
};

}  // namespace quorate::eventual
