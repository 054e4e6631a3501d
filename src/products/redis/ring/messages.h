// What the members of a ring say to each other. New alternatives and fields go at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "redis/ring/charter.h"
#include "redis/ring/parts.h"

namespace quorate::eventual {

struct Tag {  // an answer repeats it
  std::uint64_t id = 0;
  std::uint32_t item = 0;
};

struct Fetch {
  Tag tag{};
  Bytes key{};
  std::uint64_t hash = 0;        // of the row that the asker has
  std::optional<Parts> parts{};  // an excerpt with these will do
};
struct Fetched {
  Tag tag{};
  bool whole = false;             // it owns the key, and has lost nothing: its "not found" counts
  std::optional<Bytes> row{};     // nothing: the same as the asker's
  std::optional<Part> witness{};  // it is an excerpt
};
struct Put {
  Tag tag{};  // id 0: no answer is wanted
  Bytes key{};
  Bytes row{};
};
struct Stored {  // on its disk
  Tag tag{};
};

// anti_entropy.h
struct Compare {
  std::uint64_t id = 0;
  std::uint32_t level = 0;
  std::vector<std::uint32_t> nodes{};  // of the tree
};
struct Compared {
  std::uint64_t id = 0;
  std::uint32_t nodes = 0;              // it tells of the first so many
  std::vector<std::uint64_t> hashes{};  // of their children; of leaves: of their rows and parts
};

// walker.h
struct List {
  std::uint64_t id = 0;
  std::uint64_t from = 0;  // a place
  std::uint32_t rows = 0;  // to look at
  std::optional<std::uint8_t> database{};
};
struct Listed {
  std::uint64_t id = 0;
  bool whole = false;
  std::vector<Bytes> keys{};
  std::uint64_t next = 0;  // the place in front of which it has stopped
};

struct Gossip {  // peers.h
  Bytes message{};
};

using Message = std::variant<Fetch, Fetched, Put, Stored, Compare, Compared, List, Listed, Gossip, Charter>;

// Every frame tells how its sender stands.
struct Status {
  NodeId member{};
  std::uint64_t version = 0;  // of its charter
  std::uint64_t charter = 0;  // a hash of it: founders may be configured differently
  std::optional<Round> round{};
  bool done = false;  // with that round, under that charter
  std::uint64_t time = 0;
  std::int64_t unix_ms = 0;
  bool always_writable = false;  // see Site::takes_fewer(); release 0.3 does not send it
};

struct Frame {
  Status status{};
  std::vector<Message> messages{};
};

BOOST_DESCRIBE_STRUCT(Tag, (), (id, item))
BOOST_DESCRIBE_STRUCT(Fetch, (), (tag, key, hash, parts))
BOOST_DESCRIBE_STRUCT(Fetched, (), (tag, whole, row, witness))
BOOST_DESCRIBE_STRUCT(Put, (), (tag, key, row))
BOOST_DESCRIBE_STRUCT(Stored, (), (tag))
BOOST_DESCRIBE_STRUCT(Compare, (), (id, level, nodes))
BOOST_DESCRIBE_STRUCT(Compared, (), (id, nodes, hashes))
BOOST_DESCRIBE_STRUCT(List, (), (id, from, rows, database))
BOOST_DESCRIBE_STRUCT(Listed, (), (id, whole, keys, next))
BOOST_DESCRIBE_STRUCT(Gossip, (), (message))
BOOST_DESCRIBE_STRUCT(Status, (), (member, version, charter, round, done, time, unix_ms, always_writable))
BOOST_DESCRIBE_STRUCT(Frame, (), (status, messages))

}  // namespace quorate::eventual
