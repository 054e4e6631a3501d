// What goes into the log, and what comes back. Fields may be added at the end (core/codec.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "models/log_time.h"

namespace quorate::models::redis {

inline constexpr std::uint8_t database_count = 16;
inline constexpr std::size_t longest_reply = 64U << 20U;  // of one request

// A key, as WATCH saw it.
struct Watched {
  std::uint8_t database = 0;
  std::string key;
  std::uint64_t revision = 0;  // of the state
  bool existed = false;
};
BOOST_DESCRIBE_STRUCT(Watched, (), (database, key, revision, existed))

// What has one reply.
struct Request {
  enum class Kind : std::uint8_t {
    command,      // `words` are its packed words (words.h)
    transaction,  // each of the packed `words` is a packed command
    watch,        // `words` are WATCH and its keys; the reply is for watched_in(), and not for the client
    blocking,     // `words` are an Attempt and a command that may wait (blocking.h)
  };
  Kind kind = Kind::command;
  std::uint8_t database = 0;
  bool resp3 = false;
  Bytes words;
  std::vector<Watched> watched = {};  // by a transaction
};
BOOST_DESCRIBE_STRUCT(Request, (), (kind, database, resp3, words, watched))

// Requests of one client, in order. All that differs between nodes is decided by the node that took them.
struct Batch {
  std::vector<Request> requests;
  std::int64_t unix_ms = 0;  // for EXPIREAT and its like
  std::uint64_t seed = 0;    // for SPOP and its like
  std::uint64_t quota = 0;   // a state of so many bytes takes no more; 0: no bound
  std::uint32_t longest_string = 3U << 19U;
  // Under gossip: the connection's quorums. 0: the keyspace's. They go into no log.
  std::uint8_t r = 0;
  std::uint8_t w = 0;
  std::uint8_t n = 0;
};
BOOST_DESCRIBE_STRUCT(Batch, (), (requests, unix_ms, seed, quota, longest_string))

using Command = std::variant<Batch, Tick>;

// The replies to the first requests of a batch. The others were not executed, and are to be sent again.
struct Result {
  Bytes replies;
  std::vector<std::uint32_t> ends;  // of each in `replies`
};
BOOST_DESCRIBE_STRUCT(Result, (), (replies, ends))

[[nodiscard]] Bytes encode(const Command& command);
[[nodiscard]] Bytes encode(const Result& result);
[[nodiscard]] std::optional<Command> decode_command(const Bytes& command);
[[nodiscard]] Result decode_result(const Bytes& result);  // without replies if the command was malformed
[[nodiscard]] std::optional<std::vector<Watched>> watched_in(const Bytes& reply);

}  // namespace quorate::models::redis
