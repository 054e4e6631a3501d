// A stream with its consumer groups, all in one tree. The first letter of a key tells what an entry is:
//
//   c  group, consumer      when the consumer was last seen
//   e  id                   the packed fields and values
//   g  group                a Group
//   h                       the StreamHead; so a stream without entries still exists
//   o  group, consumer, id  nothing: the consumer owns that pending entry
//   p  group, id            a Pending
//
// A name that other parts follow has its length in front. Counts are differences of ranks.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/describe.hpp>

#include "models/stepwise.h"
#include "redis/model/call.h"
#include "redis/model/tree.h"

namespace quorate::models::redis {

struct StreamId {
  std::uint64_t ms = 0;
  std::uint64_t sequence = 0;
  friend auto operator<=>(const StreamId&, const StreamId&) = default;

  [[nodiscard]] static constexpr StreamId last() { return {UINT64_MAX, UINT64_MAX}; }
  [[nodiscard]] static std::optional<StreamId> of(std::string_view word, std::uint64_t usual_sequence = 0);
  [[nodiscard]] static StreamId at_end_of(std::string_view key);
  [[nodiscard]] std::optional<StreamId> next() const;
  [[nodiscard]] std::optional<StreamId> previous() const;
  [[nodiscard]] std::string key() const { return big_endian(ms) + big_endian(sequence); }
  [[nodiscard]] std::string text() const { return std::to_string(ms) + '-' + std::to_string(sequence); }
};
BOOST_DESCRIBE_STRUCT(StreamId, (), (ms, sequence))

struct StreamHead {
  StreamId last{};
  StreamId last_deleted{};  // the highest that XDEL has taken
  std::uint64_t added = 0;  // entries, ever
};
BOOST_DESCRIBE_STRUCT(StreamHead, (), (last, last_deleted, added))

struct Group {
  StreamId delivered{};
  std::int64_t read = -1;  // how many of the added entries are up to that id; -1: not known
};
BOOST_DESCRIBE_STRUCT(Group, (), (delivered, read))

// An entry that was delivered and is not acknowledged.
struct Pending {
  std::string consumer;
  std::int64_t delivered_ms = 0;
  std::uint64_t deliveries = 0;

  [[nodiscard]] std::int64_t idle(std::int64_t now_ms) const {
    return now_ms > delivered_ms ? now_ms - delivered_ms : 0;
  }
};
BOOST_DESCRIBE_STRUCT(Pending, (), (consumer, delivered_ms, deliveries))

inline constexpr std::string_view invalid_stream_id =
    "ERR Invalid stream ID specified as stream command argument";

class Stream {
 public:
  // `key` is absent, or has that type.
  Stream(Store& store, Key key);
  [[nodiscard]] static std::optional<Stream> at(Call& call, std::size_t word);

  // The beginnings of keys.
  static constexpr std::string_view entries = "e";
  static constexpr std::string_view groups = "g";
  [[nodiscard]] static std::string consumers(std::string_view group);
  [[nodiscard]] static std::string pending(std::string_view group);
  [[nodiscard]] static std::string owned(std::string_view group);
  [[nodiscard]] static std::string owned(std::string_view group, std::string_view consumer);
  [[nodiscard]] static Group group_in(std::string_view value);
  [[nodiscard]] static Pending pending_in(std::string_view value);

  [[nodiscard]] bool exists() const { return tree.key().exists; }
  [[nodiscard]] Ranks all(std::string_view prefix);
  [[nodiscard]] Ranks between(std::string_view prefix, StreamId first, StreamId last);  // both included
  [[nodiscard]] std::uint64_t length() { return all(entries).size(); }
  [[nodiscard]] StreamId first_id();  // 0-0 if there are no entries
  [[nodiscard]] std::optional<std::string> fields(StreamId id) { return tree.find('e' + id.key()); }
  Stepwise<bool> erase(Ranks ranks);

  [[nodiscard]] std::optional<Group> group(std::string_view name);
  void put_group(std::string_view name, const Group& its);
  bool see_consumer(std::string_view group, std::string_view name, std::int64_t now_ms);  // true: it is new
  [[nodiscard]] std::optional<Pending> find_pending(std::string_view group, StreamId id);
  void put_pending(std::string_view group, StreamId id, const Pending& its);
  bool erase_pending(std::string_view group, StreamId id);

  // How many of the added entries are up to this id, or -1 if deletions hide that.
  [[nodiscard]] std::int64_t added_up_to(StreamId id);
  [[nodiscard]] bool has_gap_from(StreamId id);

  void save(std::string_view event);

  Tree tree;
  StreamHead head;
};

// These write the error if the word is no such id. A bound may be -, +, or exclusive.
[[nodiscard]] std::optional<StreamId> stream_id_at(Call& call, std::size_t at);
[[nodiscard]] std::optional<StreamId> stream_bound_at(Call& call, std::size_t at, bool upper);
void tell_stream_entry(Call& call, StreamId id, std::optional<std::string_view> fields);
Stepwise<bool> tell_stream_entries(Call& call, Stream& stream, Ranks ranks, std::uint64_t most,
                                   bool backwards);

}  // namespace quorate::models::redis
