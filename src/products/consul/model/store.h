// The rows of the state, and what is kept of them in memory. Every change is a write of one row, which the
// memory then follows. So opening a state, changing it and taking a command back are one mechanism.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "consul/model/consul_model.h"
#include "core/codec.h"
#include "models/set_hash.h"

namespace quorate::models::consul {

namespace table {
inline constexpr auto records = static_cast<storage::Table>(1);  // Row, name -> a record
inline constexpr auto entries = static_cast<storage::Table>(2);  // key -> Entry without its key
inline constexpr auto locks = static_cast<storage::Table>(3);    // session, 0, key -> nothing
inline constexpr auto meta = static_cast<storage::Table>(6);     // "state" -> State
}  // namespace table

// A row refers only to rows with an earlier letter.
enum class Row : char {
  node = 'a',     // its name in lower case
  service = 'b',  // on_node()
  check = 'c',    // on_node()
  session = 'd',
  query = 'e',
  policy = 'f',
  token = 'g',
  stamp = 'h',  // a Topic's kind and name
  timer = 'i',  // a Due and its subject
};
[[nodiscard]] std::string on_node(std::string_view node, std::string_view id);
[[nodiscard]] std::pair<std::string_view, std::string_view> node_and_id(std::string_view name);

enum class Due : char {
  session = 's',     // ends
  lock_delay = 'd',  // of a key is over
  ttl = 't',         // of a check expires
  critical = 'c',    // a check's service goes
  output = 'o',      // that a check has held is shown
  token = 'k',       // expires
};

// Its time begins at the second tick after its start, so that no time before the start counts.
struct Timer {
  Duration length{};
  std::uint64_t begins_with = 0;  // that tick; 0: it has begun
  Duration expiry{};              // in log time
};
BOOST_DESCRIBE_STRUCT(Timer, (), (length, begins_with, expiry))

// The index of a topic with a name; of a key only while it is gone. It can get no more fields: its row is
// encoded again from memory when it leaves the state's hash.
struct Stamp {
  std::uint64_t index = 0;
  bool gone = false;  // it is a grave
};
BOOST_DESCRIBE_STRUCT(Stamp, (), (index, gone))

struct State {
  std::uint64_t index = 0;  // commands that changed a topic
  SetHash rows;
  Duration log_time{};
  std::uint64_t ticks = 0;
  ClockReading last_tick;
  std::uint64_t floor = 1;                    // the index of what has no stamp: no less than any grave had
  std::map<Topic::Kind, std::uint64_t> last;  // indexes of the topics without a name
  std::uint64_t bootstrapped = 0;             // the index of the first management token
  friend bool operator==(const State&, const State&) = default;
};
BOOST_DESCRIBE_STRUCT(State, (), (index, rows, log_time, ticks, last_tick, floor, last, bootstrapped))

[[nodiscard]] State load_state(const storage::Reader& reader);
[[nodiscard]] std::unique_ptr<storage::Inspection> begin_inspection();

class Store {
 public:
  explicit Store(std::size_t most_graves) : most_graves_(most_graves) {}
  void open(storage::Engine& engine);

  // A command writes through `txn` until end().
  void begin(storage::Transaction& txn) { txn_ = &txn; }
  [[nodiscard]] std::uint64_t now() const { return state.index + 1; }  // the index of what it changes
  void roll_back();
  void keep() { undo_.clear(); }  // what is written so far will not be taken back
  void end();
  void settle(storage::Transaction& txn);
  void tell(Watches& watches);  // of what has changed since the last call

  template <class T>
  void put(Row row, std::string_view name, const T& record) {
    write(table::records, key_of(row, name), codec::encode(record));
  }
  void erase(Row row, std::string_view name) { write(table::records, key_of(row, name), std::nullopt); }

  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::optional<Entry> entry(std::string_view key) const;
  std::uint64_t entries(std::string_view prefix, const std::function<void(Entry&&)>& visit) const;
  bool step(Walk& walk, std::size_t bytes, const std::function<void(Entry&&)>& visit) const;
  [[nodiscard]] Names locks_of(std::string_view session) const;
  void put_entry(Entry entry, const std::string& holder_before);
  void erase_entry(const std::string& key, const std::string& holder);

  void start(Due due, std::string_view subject, Duration length);
  void stop(Due due, std::string_view subject);
  [[nodiscard]] bool runs(Due due, std::string_view subject) const;
  [[nodiscard]] bool has_timers() const { return !timers_.empty(); }
  [[nodiscard]] Duration until_next_timer() const;  // 0: one waits to begin
  void begin_timers();
  [[nodiscard]] std::optional<std::pair<Due, std::string>> take_expired();

  [[nodiscard]] std::uint64_t index(const Topic& topic) const;
  [[nodiscard]] std::shared_ptr<const Authorizer> authorizer(const Caller& caller) const;

  State state;
  Catalog catalog;
  Directory directory;

 private:
  struct Undo {
    storage::Table table;
    std::string key;
    std::optional<Bytes> value;
  };
  [[nodiscard]] static std::string key_of(Row row, std::string_view name);
  void write(storage::Table table, std::string key, const std::optional<Bytes>& value);
  [[nodiscard]] bool may_have(std::string_view key) const;  // in table::records; false spares the read
  void follow(std::string_view key, const std::optional<Bytes>& value);  // a row of table::records
  void follow_directory(Row row, const std::string& name, const std::optional<Bytes>& value);
  std::optional<Stamp> remember(const Topic& topic, std::optional<Stamp> stamp);  // returns the one before
  void stamp(const Topic& topic, std::optional<Stamp> stamp);
  void stamp_keys();
  void clear_graves();

  std::size_t most_graves_;
  storage::Engine* engine_ = nullptr;
  storage::Transaction* txn_ = nullptr;
  State saved_;
  std::map<std::string, Stamp> key_stamps_;        // in order, for prefixes
  std::unordered_map<std::string, Stamp> stamps_;  // of other topics, by their rows' names
  std::set<std::pair<std::uint64_t, Topic>> graves_;
  std::map<std::string, Timer, std::less<>> timers_;
  std::set<std::pair<std::uint64_t, std::string_view>> by_begin_;
  std::set<std::pair<Duration, std::string_view>> by_expiry_;
  mutable std::map<Caller, std::shared_ptr<const Authorizer>> authorizers_;

  // Of the command.
  std::vector<Undo> undo_;
  std::vector<Topic> changed_;
  std::map<std::string, bool> changed_keys_;  // whether each is there now
  // Of the batch.
  std::vector<Topic> news_;
  bool all_is_new_ = false;
  mutable std::optional<std::uint64_t> bytes_;  // counted once somebody has asked
};

}  // namespace quorate::models::consul
