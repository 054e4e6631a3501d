// Where the tree lies in the engine: rows, their keys, and what follows from them. README.md has the
// overview.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/time.h"
#include "models/model.h"
#include "models/set_hash.h"
#include "storage/engine.h"
#include "storage/transaction.h"
#include "zookeeper/model/acl.h"

namespace quorate::models::znode {

namespace table {
inline constexpr auto nodes = static_cast<storage::Table>(1);       // path -> Node
inline constexpr auto children = static_cast<storage::Table>(2);    // path, 0, name of a child -> nothing
inline constexpr auto families = static_cast<storage::Table>(3);    // path -> Family
inline constexpr auto ephemerals = static_cast<storage::Table>(4);  // session, path -> nothing
inline constexpr auto due = static_cast<storage::Table>(5);         // log time, path -> nothing
inline constexpr auto meta = static_cast<storage::Table>(6);  // "state" -> State; "session", id -> Session
}  // namespace table

inline constexpr std::string_view state_row = "state";
inline constexpr std::string_view session_prefix = "session";

// What is in the state's hash: a letter, then key and value.
namespace kind {
inline constexpr char node = '\1';
inline constexpr char family = '\2';
inline constexpr char session = '\3';
}  // namespace kind
// Into `scratch`, whose memory is used again and again.
std::string_view element(std::string& scratch, char kind, std::string_view key, std::string_view value);

struct Node {
  std::int64_t czxid = 0;
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t aversion = 0;
  std::int64_t owner = 0;  // the session, or what else tells its NodeKind
  bool parent = false;     // it has or had children: there is a Family
  Duration touched{};      // with a time to live: when its data was set, in log time
  StoredAcl acl;
  std::optional<Bytes> data;  // none: null, which is not empty
  [[nodiscard]] std::size_t size() const { return data ? data->size() : 0; }
};
BOOST_DESCRIBE_STRUCT(Node, (),
                      (czxid, mzxid, ctime, mtime, version, aversion, owner, parent, touched, acl, data))

// What of a node changes with its children. Apart from it, so that a large node is not written with each
// child.
struct Family {
  std::int32_t created = 0;  // children, ever: the number that a sequential child gets
  std::int64_t pzxid = 0;
  std::int64_t children = 0;  // that are there
  Duration emptied{};         // when the last one went, in log time
  friend bool operator==(const Family&, const Family&) = default;
};
BOOST_DESCRIBE_STRUCT(Family, (), (created, pzxid, children, emptied))

enum class NodeKind : std::uint8_t { persistent, ephemeral, container, with_ttl };
inline constexpr std::int64_t container_owner = INT64_MIN;
inline constexpr std::int64_t longest_ttl = (std::int64_t{1} << 40) - 1;  // milliseconds
[[nodiscard]] constexpr std::int64_t ttl_owner(std::int64_t ttl) {
  return static_cast<std::int64_t>(0xff00000000000000U | static_cast<std::uint64_t>(ttl));
}
[[nodiscard]] NodeKind kind_of(std::int64_t owner);

[[nodiscard]] Stat stat_of(const Node& node, const Family& family);

// When the node goes by itself unless something happens, in log time: one whose time to live is over, and a
// container that was emptied.
[[nodiscard]] std::optional<Duration> due_of(const Node& node, const Family& family);
inline constexpr Duration container_rest = 30s;  // ZooKeeper looks for empty ones every minute

// Everything about the state that is not in a row of its own. Stored once for every batch that changes it.
struct State {
  std::int64_t zxid = std::int64_t{1} << 32;  // of the last request; ZooKeeper's first epoch
  SetHash rows;                               // nodes, families, sessions
  Duration log_time{};
  std::uint64_t ticks = 0;  // that counted
  ClockReading last_tick;   // what the last of them told
  std::uint64_t nodes = 0;
  std::uint64_t ephemerals = 0;
  std::uint64_t due = 0;          // rows
  std::uint64_t data_bytes = 0;   // of paths and data
  std::int64_t last_session = 0;  // the low 56 bits of its id
  friend bool operator==(const State&, const State&) = default;
};
BOOST_DESCRIBE_STRUCT(State, (),
                      (zxid, rows, log_time, ticks, last_tick, nodes, ephemerals, due, data_bytes,
                       last_session))

[[nodiscard]] State load_state(const storage::Reader& reader);
void save_state(const State& state, storage::Transaction& txn);

[[nodiscard]] std::string child_key(std::string_view parent, std::string_view name);
[[nodiscard]] std::string number_key(std::uint64_t number,
                                     std::string_view path = {});  // session or log time
[[nodiscard]] std::uint64_t number_of(std::string_view key);
[[nodiscard]] std::string_view path_behind_number(std::string_view key);
[[nodiscard]] std::string session_key(std::int64_t session);

[[nodiscard]] std::optional<Node> read_node(const storage::Reader& reader, std::string_view path);
[[nodiscard]] Family read_family(const storage::Reader& reader, std::string_view path, const Node& node);

// Calls `visit(key, value)` for the rows whose keys begin with `prefix`, until it returns false.
template <class Visit>
void scan(const storage::Reader& reader, storage::Table in, std::string_view prefix, Visit visit) {
  const auto row = reader.cursor(in);
  for (row->seek(prefix); row->valid() && row->key().starts_with(prefix); row->next()) {
    if (!visit(row->key(), row->value())) return;
  }
}

}  // namespace quorate::models::znode
